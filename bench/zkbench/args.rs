//! Command-line options.
use crate::*;

pub struct Args {
    pub m: HashMap<String, String>,
}

impl Args {
    pub fn s(&self, k: &str, d: &str) -> String {
        self.m.get(k).cloned().unwrap_or(d.to_string())
    }

    pub fn n(&self, k: &str, d: u64) -> u64 {
        self.m.get(k).map(|v| v.parse().unwrap_or_else(|_| die(&format!("bad --{}", k)))).unwrap_or(d)
    }

    pub fn f(&self, k: &str, d: f64) -> f64 {
        self.m.get(k).map(|v| v.parse().unwrap_or_else(|_| die(&format!("bad --{}", k)))).unwrap_or(d)
    }

    pub fn hosts(&self) -> Vec<SocketAddrV4> {
        self.s("hosts", "127.0.0.1:2181")
            .split(',')
            .map(|h| h.replace("localhost", "127.0.0.1").parse().unwrap_or_else(|_| die("bad --hosts")))
            .collect()
    }

    pub fn pids(&self) -> Vec<i32> {
        self.s("pids", "")
            .split(',')
            .filter(|x| !x.is_empty())
            .map(|x| x.parse().unwrap_or_else(|_| die("bad --pids")))
            .collect()
    }

    pub fn etcd(&self) -> bool {
        self.s("proto", "zk") == "etcd"
    }
}
