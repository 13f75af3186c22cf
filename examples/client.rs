// SPDX-License-Identifier: BSD-2-Clause
// rustc --edition 2021 client.rs; ./client SERVER announce|lookup|withdraw HASH [PORT]
// From PROTOCOL.md alone.
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::{env, net, process, time::Duration};

/// Sends a request until it is answered.
fn ask(udp: &net::UdpSocket, kind: u8, data: &[u8]) -> Option<Vec<u8>> {
    let txid = RandomState::new().build_hasher().finish().to_be_bytes(); // random in std
    let (mut cookie, mut answer) = (vec![], [0; 2048]);
    for wait in [500, 750, 1100, 1700, 2500, 3800] {
        let body = [&txid, data, &cookie].concat();
        let _ = udp.send(&[&[kind, (body.len() >> 8) as u8, body.len() as u8], &body[..]].concat());
        udp.set_read_timeout(Some(Duration::from_millis(wait))).unwrap();
        while let Ok(n) = udp.recv(&mut answer) {
            if answer[3..11] != txid {
                continue; // a reply to another request
            } else if answer[0] != 25 {
                return Some(answer[..n].to_vec());
            }
            // CHALLENGE: resend with the option COOKIE.
            cookie = [&[1, 16], &answer[11..n]].concat();
            break;
        }
    }
    None
}

fn main() {
    let args: Vec<String> = env::args().collect();
    let port: u16 = args.get(4).map_or(0, |text| text.parse().expect("PORT is a number"));
    // PORT, and a zero IP for our source address.
    let here = [&port.to_be_bytes()[..], &[0; 16]].concat();
    let (kind, mut data) = match &args[2][..] {
        "announce" => (18, [&[0; 4], &here[..]].concat()), // TTL 0: the server's default
        "withdraw" => (19, here),
        _ => (16, vec![0; 6]), // MAX and CURSOR
    };
    let byte = |i| u8::from_str_radix(&args[3][i..i + 2], 16).expect("HASH is hexadecimal");
    data.extend([1, args[3].len() as u8 / 2]); // a list of one hash
    data.extend((0..args[3].len()).step_by(2).map(byte));
    let udp = net::UdpSocket::bind("0.0.0.0:0").unwrap();
    udp.connect((&args[1][..], 8470)).unwrap();
    let answer = ask(&udp, kind, &data).expect("no answer");
    match answer[0] {
        17 => for p in answer[22..].chunks(22) { // PROVIDERS
            let ip = net::Ipv6Addr::from(<[u8; 16]>::try_from(&p[..16]).unwrap());
            let ip = ip.to_ipv4_mapped().map_or(ip.to_string(), |v4| v4.to_string());
            let ttl = u32::from_be_bytes(p[18..].try_into().unwrap());
            println!("{ip} {} {ttl}", u16::from_be_bytes([p[16], p[17]]));
        },
        20 => println!("status {}", answer[16]), // DONE
        _ => { // ERROR
            eprintln!("{}", String::from_utf8_lossy(&answer[13..]));
            process::exit(1)
        }
    }
}
