// Prints the events that an EventSource gets through a load balancer.
//
//     node --experimental-eventsource event_source.mjs PATH PORT...
//
// Each new connection goes to the next port.
import net from 'node:net';

const [path, ...ports] = process.argv.slice(2);
let connections = 0;
const balancer = net.createServer((client) => {
  const node = net.connect(Number(ports[connections++ % ports.length]), '127.0.0.1');
  client.pipe(node).pipe(client);
  node.on('error', () => client.destroy());
  client.on('error', () => node.destroy());
});
balancer.listen(0, '127.0.0.1', () => {
  const source = new EventSource(`http://127.0.0.1:${balancer.address().port}${path}`);
  for (const name of ['ready', 'put', 'delete', 'resync', 'message', 'gap', 'closed']) {
    source.addEventListener(name, ({ data }) => console.log(name, data));
  }
});
setTimeout(() => process.exit(1), 120_000);
