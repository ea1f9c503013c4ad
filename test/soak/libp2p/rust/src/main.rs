//! A rust-libp2p peer with QUIC alone, on loopback. It takes the commands of go/main.go.

use std::collections::HashMap;
use std::error::Error;
use std::time::Duration;

use futures::StreamExt;
use libp2p::swarm::{NetworkBehaviour, SwarmEvent};
use libp2p::{gossipsub, identify, kad, ping, Multiaddr, StreamProtocol, Swarm, SwarmBuilder};
use serde_json::{json, Value};
use tokio::io::{stdin, AsyncBufReadExt, BufReader};

#[derive(NetworkBehaviour)]
struct Services {
    identify: identify::Behaviour,
    ping: ping::Behaviour,
    kad: kad::Behaviour<kad::store::MemoryStore>,
    gossip: gossipsub::Behaviour,
}

/// The commands that wait for the DHT, with their tags.
type Queries = HashMap<kad::QueryId, Value>;

fn texts<T: ToString>(items: impl IntoIterator<Item = T>) -> Vec<String> {
    items.into_iter().map(|item| item.to_string()).collect()
}

fn done(tag: &Value, result: Value) {
    println!("{}", json!({"event": "done", "tag": tag, "result": result}));
}

fn key_of(hex: &str) -> Result<kad::RecordKey, Box<dyn Error>> {
    let bytes = (0..hex.len())
        .step_by(2)
        .map(|i| u8::from_str_radix(&hex[i..i + 2], 16));
    Ok(bytes.collect::<Result<Vec<u8>, _>>()?.into())
}

fn run(
    swarm: &mut Swarm<Services>,
    queries: &mut Queries,
    command: &Value,
) -> Result<(), Box<dyn Error>> {
    let tag = &command["tag"];
    let text = command["addr"].as_str().ok_or("no argument")?;
    let services = swarm.behaviour_mut();
    let topic = gossipsub::IdentTopic::new("news");
    match command["do"].as_str().ok_or("no command")? {
        "dial" => swarm.dial(text.parse::<Multiaddr>()?)?,
        "subscribe" => _ = services.gossip.subscribe(&topic)?,
        "publish" => _ = services.gossip.publish(topic, text)?,
        "subscribers" => {
            let peers = services
                .gossip
                .all_peers()
                .filter(|(_, topics)| !topics.is_empty());
            done(tag, json!(texts(peers.map(|(peer, _)| peer))));
            return Ok(());
        }
        "provide" => {
            queries.insert(services.kad.start_providing(key_of(text)?)?, tag.clone());
            return Ok(());
        }
        "providers" => {
            queries.insert(services.kad.get_providers(key_of(text)?), tag.clone());
            return Ok(());
        }
        _ => return Err("unknown command".into()),
    }
    done(tag, Value::Null);
    Ok(())
}

fn report(swarm: &mut Swarm<Services>, queries: &mut Queries, event: ServicesEvent) {
    match event {
        ServicesEvent::Identify(identify::Event::Received { peer_id, info, .. }) => {
            for addr in &info.listen_addrs {
                swarm
                    .behaviour_mut()
                    .kad
                    .add_address(&peer_id, addr.clone());
            }
            println!(
                "{}",
                json!({"event": "identify", "peer": peer_id.to_string(),
                "agent": info.agent_version, "addrs": texts(info.listen_addrs),
                "observed": info.observed_addr.to_string()})
            );
        }
        ServicesEvent::Ping(ping::Event {
            peer,
            result: Ok(_),
            ..
        }) => {
            println!("{}", json!({"event": "pong", "peer": peer.to_string()}));
        }
        ServicesEvent::Gossip(gossipsub::Event::Message { message, .. }) => {
            println!(
                "{}",
                json!({"event": "message", "from": message.source.map(|id| id.to_string()),
                "data": String::from_utf8_lossy(&message.data)})
            );
        }
        ServicesEvent::Kad(kad::Event::OutboundQueryProgressed {
            id, result, step, ..
        }) => {
            let found = match result {
                kad::QueryResult::GetProviders(Ok(kad::GetProvidersOk::FoundProviders {
                    providers,
                    ..
                })) => texts(providers),
                _ => vec![],
            };
            if step.last || !found.is_empty() {
                if let Some(tag) = queries.remove(&id) {
                    done(&tag, json!(found));
                }
            }
        }
        _ => {}
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut swarm = SwarmBuilder::with_new_identity()
        .with_tokio()
        .with_quic()
        .with_behaviour(|key| {
            let id = key.public().to_peer_id();
            let dht = kad::Config::new(StreamProtocol::new("/debros/kad/1.0.0"));
            let signed = gossipsub::MessageAuthenticity::Signed(key.clone());
            Ok(Services {
                identify: identify::Behaviour::new(identify::Config::new(
                    "ipfs/0.1.0".into(),
                    key.public(),
                )),
                ping: ping::Behaviour::default(),
                kad: kad::Behaviour::with_config(id, kad::store::MemoryStore::new(id), dht),
                gossip: gossipsub::Behaviour::new(signed, gossipsub::Config::default())?,
            })
        })?
        .with_swarm_config(|config| config.with_idle_connection_timeout(Duration::from_secs(600)))
        .build();
    swarm.behaviour_mut().kad.set_mode(Some(kad::Mode::Server));
    swarm.listen_on("/ip4/127.0.0.1/udp/0/quic-v1".parse()?)?;
    let mut lines = BufReader::new(stdin()).lines();
    let mut queries = Queries::new();
    loop {
        tokio::select! {
            line = lines.next_line() => {
                let Some(line) = line? else { return Ok(()) };
                let command: Value = serde_json::from_str(&line)?;
                if let Err(error) = run(&mut swarm, &mut queries, &command) {
                    println!("{}", json!({"event": "error", "tag": command["tag"], "message": error.to_string()}));
                }
            }
            event = swarm.select_next_some() => match event {
                SwarmEvent::NewListenAddr { address, .. } => {
                    let id = swarm.local_peer_id().to_string();
                    println!("{}", json!({"event": "ready", "id": id, "addrs": [format!("{address}/p2p/{id}")]}));
                    swarm.add_external_address(address);
                }
                SwarmEvent::Behaviour(event) => report(&mut swarm, &mut queries, event),
                _ => {}
            }
        }
    }
}
