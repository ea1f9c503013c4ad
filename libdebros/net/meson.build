# The protocols of libp2p.
subdir('multi')
subdir('conn')
subdir('quic')
subdir('swarm')
subdir('dht')
subdir('gossip')
