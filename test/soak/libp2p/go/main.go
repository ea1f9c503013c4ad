// A go-libp2p peer with QUIC alone, on loopback.
//
// It takes commands as test/interop/peer.mjs does, and ends with its stdin. It pings each
// peer that it has identified. Keys of the DHT are multihashes in hex. The topic is "news".
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"

	"github.com/ipfs/go-cid"
	"github.com/libp2p/go-libp2p"
	dht "github.com/libp2p/go-libp2p-kad-dht"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/multiformats/go-multihash"
)

type fields = map[string]any

var (
	ctx    = context.Background()
	output sync.Mutex
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func say(line fields) {
	output.Lock()
	defer output.Unlock()
	fmt.Println(string(must(json.Marshal(line))))
}

func reportPeers(node host.Host, events event.Subscription) {
	for next := range events.Out() {
		told := next.(event.EvtPeerIdentificationCompleted)
		say(fields{"event": "identify", "peer": told.Peer, "agent": told.AgentVersion,
			"addrs": told.ListenAddrs, "observed": told.ObservedAddr})
		once, cancel := context.WithCancel(ctx)
		if (<-ping.Ping(once, node, told.Peer)).Error == nil {
			say(fields{"event": "pong", "peer": told.Peer})
		}
		cancel()
	}
}

func reportMessages(node host.Host, messages *pubsub.Subscription) {
	for {
		if message := must(messages.Next(ctx)); message.GetFrom() != node.ID() {
			say(fields{"event": "message", "from": message.GetFrom(), "data": string(message.Data)})
		}
	}
}

func run(node host.Host, table *dht.IpfsDHT, topic *pubsub.Topic, do, text string) (any, error) {
	key := func() cid.Cid { return cid.NewCidV1(cid.Raw, must(multihash.FromHexString(text))) }
	switch do {
	case "dial":
		return nil, node.Connect(ctx, *must(peer.AddrInfoFromString(text)))
	case "subscribe":
		go reportMessages(node, must(topic.Subscribe()))
		return nil, nil
	case "publish":
		return nil, topic.Publish(ctx, []byte(text))
	case "subscribers":
		return topic.ListPeers(), nil
	case "provide":
		return nil, table.Provide(ctx, key(), true)
	case "providers":
		found, err := table.FindProviders(ctx, key())
		return peer.AddrInfosToIDs(found), err
	}
	return nil, fmt.Errorf("unknown command %q", do)
}

func main() {
	node := must(libp2p.New(libp2p.Transport(quic.NewTransport), libp2p.DisableRelay(),
		libp2p.ListenAddrStrings("/ip4/127.0.0.1/udp/0/quic-v1"), libp2p.UserAgent("go-libp2p")))
	defer node.Close()
	table := must(dht.New(node, dht.Mode(dht.ModeServer), dht.ProtocolPrefix("/debros")))
	topic := must(must(pubsub.NewGossipSub(ctx, node)).Join("news"))
	go reportPeers(node, must(node.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted))))
	say(fields{"event": "ready", "id": node.ID(),
		"addrs": must(peer.AddrInfoToP2pAddrs(host.InfoFromHost(node)))})
	for input := json.NewDecoder(os.Stdin); ; {
		var command struct {
			Do, Addr string
			Tag      int
		}
		if input.Decode(&command) != nil {
			return
		}
		if result, err := run(node, table, topic, command.Do, command.Addr); err != nil {
			say(fields{"event": "error", "tag": command.Tag, "message": err.Error()})
		} else {
			say(fields{"event": "done", "tag": command.Tag, "result": result})
		}
	}
}
