// A js-libp2p peer with gossipsub and all default settings.
//
// It prints one JSON object a line: first {"event":"ready","id":...}, then
// {"event":"message","topic":...,"from":...,"data":...} for each message. It takes commands
// as peer.mjs does, answers {"event":"done","result":...}, and ends with its stdin.
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { createLibp2p } from 'libp2p'
import { tcp } from '@libp2p/tcp'
import { noise } from '@libp2p/noise'
import { yamux } from '@libp2p/yamux'
import { identify } from '@libp2p/identify'
import { gossipsub } from '@libp2p/gossipsub'
import { multiaddr } from '@multiformats/multiaddr'

const node = await createLibp2p({
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), pubsub: gossipsub() }
})
const pubsub = node.services.pubsub
const say = (event) => console.log(JSON.stringify(event))

const commands = {
  dial: async (addr) => { await node.dial(multiaddr(addr)) },
  subscribe: (topic) => pubsub.subscribe(topic),
  subscribers: (topic) => pubsub.getSubscribers(topic).map(String),
  mesh: (topic) => pubsub.getMeshPeers(topic),
  score: (id) => pubsub.getScore(id),
  // Messages of these sizes in one RPC, as it answers an IWANT
  batch: async ([topic, sizes]) => {
    const [peer] = pubsub.getSubscribers(topic)
    const send = pubsub.sendRpc
    const messages = []
    pubsub.sendRpc = (id, rpc) => { messages.push(...rpc.messages ?? []); return true }
    for (const size of sizes) await pubsub.publish(topic, Buffer.alloc(size, 'x'))
    pubsub.sendRpc = send
    return pubsub.sendRpc(String(peer), { subscriptions: [], messages })
  },
  // 100 messages a second
  publish: async ([topic, texts]) => {
    for (const text of texts) {
      await Promise.all([pubsub.publish(topic, Buffer.from(text)), delay(10)])
    }
  }
}

pubsub.addEventListener('message', ({ detail: { topic, from, data } }) =>
  say({ event: 'message', topic, from: String(from), data: Buffer.from(data).toString() }))
say({ event: 'ready', id: String(node.peerId), addrs: node.getMultiaddrs().map(String) })
for await (const line of createInterface({ input: process.stdin })) {
  const { do: name, addr: argument, tag } = JSON.parse(line)
  try {
    say({ event: 'done', tag, result: await commands[name](argument) ?? null })
  } catch (error) {
    say({ event: 'error', tag, message: String(error) })
  }
}
await node.stop()
