//! The `load` mode: a mix of reads and writes on a fixed set of keys.
use crate::*;

/// The parent of the nodes that a load creates. They are deleted after the measurement.
const QUEUE_PATH: &str = "/zkb/queue";
const SEQUENTIAL: i32 = 2;

#[derive(PartialEq)]
pub enum Write {
    Set,
    Create,
    /// Each connection deletes a node as soon as it has created it.
    CreateAndDelete,
}

pub struct LoadDriver {
    pub paths: Vec<Vec<u8>>,
    pub permille: u64,
    /// The share of the requests that list the first root instead of reading a key.
    pub list_permille: u64,
    pub listed: Vec<u8>,
    pub write: Write,
    /// The nodes that each connection has created and not yet deleted.
    pub created: Vec<Vec<Vec<u8>>>,
    pub rng: u64,
    pub size: usize,
    pub depth: usize,
    pub data: Vec<u8>,
    pub running: bool,
    pub t0: u64,
    pub t1: u64,
    pub hr: Histogram,
    pub hw: Histogram,
    pub errs: u64,
    pub dropped: u64,
    pub etcd: bool,
    pub ser: bool,
    pub total: u64,
    pub setup: usize,
    pub first_err: String,
    pub readop: u8,
    /// `paths` holds the same number of keys under each root.
    pub root_count: usize,
    /// The root of each connection's next request.
    pub next_roots: Vec<usize>,
    /// 1 if a connection goes to the next root with every request, or 0 if it stays with one.
    pub root_step: usize,
}

impl LoadDriver {
    #[inline]
    pub fn rnd(&mut self) -> u64 {
        let mut x = self.rng;
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        self.rng = x;
        x.wrapping_mul(0x2545F4914F6CDD1D) >> 20
    }

    pub fn err(&mut self, m: String) {
        self.errs += 1;
        if self.first_err.is_empty() {
            self.first_err = m
        }
    }
}

impl Driver for LoadDriver {
    fn fill(&mut self, ci: usize, c: &mut Connection, t: u64) {
        if self.setup < self.paths.len() {
            if ci == 0 {
                while self.setup < self.paths.len()
                    && c.depth(self.etcd) < 200
                    && (!self.etcd || c.send_window > self.size as i64 + 200)
                {
                    let i = self.setup;
                    if self.etcd && c.hs == 0 {
                        c.etcd_get(b"/zkb-none", true, u32::MAX, t);
                    }
                    self.setup += 1;
                    stamp(&mut self.data, i as u32);
                    let d = std::mem::take(&mut self.data);
                    if self.etcd {
                        c.etcd_put(&self.paths[i], &d, i as u32, t)
                    } else {
                        c.zk_create(&self.paths[i], &d, 0, i as u32, t);
                        c.zk_set(&self.paths[i], &d, i as u32, t)
                    }
                    self.data = d;
                }
            }
            return;
        }
        if !self.running {
            return;
        }
        if self.etcd && c.hs < 2 {
            if c.hs == 0 {
                c.etcd_get(b"/zkb-none", true, u32::MAX, t)
            }
            if c.hs == 1 {
                c.etcd_put(b"/zkb-none", b"x", u32::MAX, t)
            }
        }
        while c.depth(self.etcd) < self.depth {
            let r = self.rnd();
            let (root, keys) = (self.next_roots[ci], self.paths.len() / self.root_count);
            self.next_roots[ci] = (root + self.root_step) % self.root_count;
            let k = (root * keys + r as usize % keys) as u32;
            let choice = (r >> 32) % 1000;
            let rd = choice < self.permille;
            if self.etcd {
                if c.send_window < self.size as i64 + 200 {
                    return;
                }
                if rd {
                    c.etcd_get(&self.paths[k as usize], self.ser, k, t)
                } else {
                    stamp(&mut self.data, k);
                    let d = std::mem::take(&mut self.data);
                    c.etcd_put(&self.paths[k as usize], &d, k, t);
                    self.data = d;
                }
            } else if choice < self.list_permille {
                c.zk_list(&self.listed, t)
            } else if rd {
                if self.readop == 3 {
                    c.zk_exists(&self.paths[k as usize], false, k, t)
                } else {
                    c.zk_get(&self.paths[k as usize], false, k, t)
                }
            } else if self.write == Write::CreateAndDelete && !self.created[ci].is_empty() {
                c.zk_delete(&self.created[ci].pop().unwrap(), t)
            } else if self.write != Write::Set {
                c.zk_create(format!("{QUEUE_PATH}/n-").as_bytes(), &self.data, SEQUENTIAL, k, t)
            } else {
                stamp(&mut self.data, k);
                let d = std::mem::take(&mut self.data);
                c.zk_set(&self.paths[k as usize], &d, k, t);
                self.data = d;
            }
        }
    }

    fn done(&mut self, ci: usize, _c: &mut Connection, p: &PendingRequest, err: i32, body: &[u8], t: u64) {
        if p.key == u32::MAX {
            return;
        }
        if self.etcd && !p.fin {
            // message body: verify value size on reads
            if p.kind == K_GET {
                let mut o = 0;
                let mut found = false;
                while o < body.len() {
                    let tag = get_varint(body, &mut o);
                    if tag & 7 == 0 {
                        get_varint(body, &mut o);
                        continue;
                    }
                    let l = get_varint(body, &mut o);
                    if tag >> 3 == 2 {
                        let kv = &body[o..(o + l).min(body.len())];
                        let mut q = 0;
                        while q < kv.len() {
                            let tg = get_varint(kv, &mut q);
                            if tg & 7 == 0 {
                                get_varint(kv, &mut q);
                            } else {
                                let n = get_varint(kv, &mut q);
                                if tg >> 3 == 5 {
                                    found = n == self.size && (n < 4 || get_i32(kv, q) as u32 == p.key)
                                }
                                q += n
                            }
                        }
                    }
                    o += l;
                }
                if !found {
                    self.err(format!("etcd value mismatch key {}", p.key))
                }
            }
            return;
        }
        if p.kind == K_CREATE && self.t0 == u64::MAX {
            if err != 0 && err != -110 {
                self.err(format!("setup create err {}", err))
            }
            return;
        }
        if err != 0 {
            self.err(format!("op kind {} err {}", p.kind, err))
        } else if !self.etcd {
            let ok = if p.kind == K_GET {
                body.len() == 4 + self.size + 68
                    && get_i32(body, 0) as usize == self.size
                    && (self.size < 4 || get_i32(body, 4) as u32 == p.key)
                    && get_i32(body, 4 + self.size + 52) as usize == self.size
            } else if p.kind == K_LIST {
                get_i32(body, 0) as usize == self.paths.len() / self.root_count
            } else if p.kind == K_CREATE {
                self.created[ci].push(body[4..].to_vec());
                body[4..].starts_with(QUEUE_PATH.as_bytes())
            } else if p.kind == K_DELETE {
                body.is_empty()
            } else {
                body.len() == 68 && get_i32(body, 52) as usize == self.size
            };
            if !ok {
                self.err(format!("bad body kind {} len {}", p.kind, body.len()))
            }
        }
        self.total += 1;
        if t >= self.t0 && t < self.t1 {
            if [K_GET, K_EXISTS, K_LIST].contains(&p.kind) {
                self.hr.add(t - p.t)
            } else {
                self.hw.add(t - p.t)
            }
        }
    }

    fn closed(&mut self, _ci: usize) {
        self.dropped += 1;
        self.err("connection dropped".into())
    }
}

pub fn key_paths(root: &str, n: usize) -> Vec<Vec<u8>> {
    (0..n).map(|i| format!("{}/k{:06}", root, i).into_bytes()).collect()
}

/// The leaves that `fill` creates with its default fan-out.
fn tree_paths(n: usize) -> Vec<Vec<u8>> {
    (0..n as u64).map(|i| leaf_path(i, 1000)).collect()
}

/// Sends `rate` requests per second at random times, without waiting for replies. Latency counts from the time when each was due.
fn send_at_random(e: &mut Engine, d: &mut LoadDriver, rate: f64, until: u64) {
    let mut due = now();
    loop {
        due += (-((d.rnd() + 1) as f64 / (1u64 << 44) as f64).ln() * 1e9 / rate) as u64;
        while now() < due.min(until) {
            await_input(e.ep, due.min(until));
            e.poll(d, 0)
        }
        if due >= until {
            return;
        }
        let ci = d.rnd() as usize % e.conns.len();
        let c = &mut e.conns[ci];
        d.depth = c.depth(d.etcd) + 1;
        d.fill(ci, c, due);
        d.depth = 0;
        Engine::flush(e.ep, ci, c)
    }
}

pub fn load_run(a: &Args, conns: usize, depth: usize, permille: u64, mode: &str) {
    let hosts = a.hosts();
    let etcd = a.etcd();
    let size = a.n("size", 100) as usize;
    let keys = a.n("keys", 1000) as usize;
    let secs = a.f("secs", 5.0);
    let warm = a.f("warm", 1.0);
    let pids = a.pids();
    let rate = a.f("rate", 0.0);
    // Roots outside /zkb must exist.
    let roots = a.s("roots", "/zkb");
    let roots: Vec<&str> = roots.split(',').collect();
    let paths: Vec<Vec<u8>> =
        if a.n("tree", 0) == 1 { tree_paths(keys) } else { roots.iter().flat_map(|root| key_paths(root, keys)).collect() };
    let write = match a.s("request", "set").as_str() {
        "set" => Write::Set,
        "create" => Write::Create,
        "create-and-delete" => Write::CreateAndDelete,
        _ => die("--request must be set, create or create-and-delete"),
    };
    let path_count = paths.len();
    let mut e = Engine::open(&hosts, conns, etcd, 30000);
    if !etcd {
        let own_roots = roots.iter().copied().filter(|root| root.starts_with("/zkb/"));
        let queue = (write != Write::Set).then_some(QUEUE_PATH);
        let parents = ["/zkb"].into_iter().chain(own_roots).chain(queue);
        let creates = parents.map(|path| BulkOp::Create(path.into(), 0)).collect();
        let (b, _) = bulk(&mut e, 8, 0, -110, false, ops_from_list(creates));
        if b.errs > 0 {
            die("cannot create /zkb")
        }
    }
    let mut d = LoadDriver {
        paths,
        permille,
        list_permille: 10 * a.n("lists", 0),
        listed: roots[0].into(),
        write,
        created: vec![vec![]; conns],
        rng: 0x9E3779B97F4A7C15 ^ epoch(),
        size,
        depth: if rate > 0.0 { 0 } else { depth },
        data: vec![b'd'; size],
        running: false,
        t0: u64::MAX,
        t1: u64::MAX,
        hr: Histogram::new(),
        hw: Histogram::new(),
        errs: 0,
        dropped: 0,
        etcd,
        ser: a.n("serializable", 0) == 1,
        total: 0,
        setup: if a.n("nosetup", 0) == 1 { path_count } else { 0 },
        first_err: String::new(),
        readop: if a.s("readop", "get") == "exists" { 3 } else { 4 },
        root_count: roots.len(),
        next_roots: (0..conns).map(|ci| ci % roots.len()).collect(),
        root_step: a.n("alternate", 0) as usize,
    };
    e.kick(&mut d);
    while d.setup < path_count || e.conns[0].depth(etcd) > 0 {
        e.poll(&mut d, 1000);
        if d.dropped > 0 {
            die("dropped in setup")
        }
    }
    // Followers may lag, so every connection catches up before it reads: by a sync, or in etcd by a linearizable read.
    for ci in 0..e.conns.len() {
        let c = &mut e.conns[ci];
        if etcd {
            c.etcd_get(&d.paths[0], false, 0, now());
        } else {
            c.zk_sync(b"/zkb", now());
            c.pending.back_mut().unwrap().key = u32::MAX;
        }
        Engine::flush(e.ep, ci, c)
    }
    while e.conns.iter().any(|c| c.alive && c.depth(etcd) > 0) {
        e.poll(&mut d, 1000)
    }
    d.errs = 0;
    d.first_err.clear();
    d.running = true;
    d.total = 0;
    let s = now();
    d.t0 = s + (warm * 1e9) as u64;
    d.t1 = d.t0 + (secs * 1e9) as u64;
    e.kick(&mut d);
    let (t0, t1) = (d.t0, d.t1);
    if rate > 0.0 {
        send_at_random(&mut e, &mut d, rate, t0)
    }
    while now() < d.t0 {
        e.poll(&mut d, 1)
    }
    let (c0, p0, s0, w0) = (own_cpu(), pid_cpu(&pids), sys_cpu(), now());
    if rate > 0.0 {
        send_at_random(&mut e, &mut d, rate, t1)
    }
    while now() < d.t1 {
        e.poll(&mut d, 10);
        if d.dropped as usize == conns {
            break;
        }
    }
    let (c1, p1, s1, w1) = (own_cpu(), pid_cpu(&pids), sys_cpu(), now());
    d.running = false;
    let end = now() + 3_000_000_000;
    while now() < end && e.conns.iter().any(|c| c.alive && c.depth(etcd) > 0) {
        e.poll(&mut d, 10)
    }
    let undrained: usize = e.conns.iter().map(|c| if c.alive { c.depth(etcd) } else { 0 }).sum();
    let mut created = std::mem::take(&mut d.created);
    d.errs += bulk(&mut e, 16, 0, 0, false, Box::new(|ci, _| created[ci].pop().map(BulkOp::Delete))).0.errs;
    e.close_all();
    let mut h = Histogram::new();
    h.merge(&d.hr);
    h.merge(&d.hw);
    let el = (w1 - w0) as f64 / 1e9;
    let mut j = JsonLine::new();
    j.s("mode", mode)
        .s("proto", if etcd { "etcd" } else { "zk" })
        .n("conns", conns as u64)
        .n("pipeline", depth as u64)
        .f("read_pct", permille as f64 / 10.0)
        .n("size", size as u64)
        .n("keys", keys as u64)
        .f("secs", el)
        .n("ops", h.n)
        .f("ops_s", h.n as f64 / el)
        .hist("", &h);
    if d.hr.n > 0 && d.hw.n > 0 {
        j.n("reads", d.hr.n).hist("r_", &d.hr).n("writes", d.hw.n).hist("w_", &d.hw);
    }
    j.n("errors", d.errs + e.xid_err)
        .n("xid_errors", e.xid_err)
        .n("zxid_regress", e.zxid_regress)
        .n("dropped", d.dropped)
        .n("undrained", undrained as u64)
        .s("first_error", &d.first_err)
        .f("client_cpu_s", c1 - c0)
        .f("client_us_op", (c1 - c0) * 1e6 / h.n.max(1) as f64)
        .f("client_util", (c1 - c0) / el);
    if !pids.is_empty() {
        j.f("srv_cpu_s", p1 - p0)
            .f("srv_cpu_s_per_1k", (p1 - p0) * 1000.0 / h.n.max(1) as f64)
            .f("srv_util", (p1 - p0) / el)
            .n("rss_kb", pid_mem(&pids, "VmRSS"))
            .n("hwm_kb", pid_mem(&pids, "VmHWM"));
    }
    j.f("sys_other_util", ((s1.0 - s0.0) - (c1 - c0) - (p1 - p0)) / el)
        .f("steal_util", (s1.1 - s0.1) / el)
        .f("load1", load1());
    j.end();
    if d.errs + e.xid_err > 0 {
        std::process::exit(1)
    }
}
