//! zkbench: a load generator for ZooKeeper-protocol servers and for etcd v3. It uses one epoll thread and only the standard
//! library and OpenSSL, so that it leaves the CPU to the servers. Linux on x86-64 only. Each run prints one line of JSON.
//!
//! Build: `rustc --edition 2021 -O bench/zkbench/main.rs -o zkbench`
mod args;
mod bulk;
mod connection;
mod engine;
mod failover;
mod histogram;
mod load;
mod output;
mod probe;
mod sessions;
mod system;
mod tls;

use args::*;
use bulk::*;
use connection::*;
use engine::*;
use histogram::*;
use output::*;
use std::collections::{HashMap, VecDeque};
use std::net::SocketAddrV4;
use std::time::Duration;
use system::*;
use tls::*;

const USAGE: &str = "usage: zkbench load|fill|connect|failover|probe --hosts HOST:PORT,... [--proto zk|etcd] [--pids PID,...] \
[--conns N] [--pipeline N] [--reads PERCENT] [--size BYTES] [--keys N] [--secs S] [--warm S] [--count N] [--kill-pid PID] \
[--request set|create|create-and-delete] [--lists PERCENT] [--since MS] \
[--rate WRITES_PER_S] [--leader HOST:PORT] [--roots PATH,... [--alternate 1]] [--key-store PEM --trust-store PEM]";

const RLIMIT_NOFILE: i32 = 7;

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let Some((mode, options)) = words.split_first() else { die(USAGE) };
    if options.len() % 2 != 0 {
        die(USAGE)
    }
    let pairs = options.chunks(2).map(|pair| (pair[0].trim_start_matches("--").to_string(), pair[1].clone()));
    let args = Args { m: pairs.collect() };
    unsafe { setrlimit(RLIMIT_NOFILE, &Rlimit { cur: 60000, max: 60000 }) };
    if args.m.contains_key("key-store") && mode != "load" && mode != "fill" && mode != "probe" {
        die("only load, fill and probe support TLS")
    }
    configure_tls(&args);
    match mode.as_str() {
        "load" => load::load_run(
            &args,
            args.n("conns", 20) as usize,
            args.n("pipeline", 1) as usize,
            10 * args.n("reads", 100),
            "load",
        ),
        "fill" => fill_run(&args),
        "connect" => sessions::connect_run(&args),
        "failover" => failover::failover_run(&args),
        "probe" => probe::probe_run(&args),
        _ => die(USAGE),
    }
}
