//! Runs a list of creates or deletes with a fixed pipeline depth; used for set-up and by the `fill` mode.
use crate::*;

pub enum BulkOp {
    Create(Vec<u8>, i32),
    Delete(Vec<u8>),
}

pub struct Bulk<'a> {
    pub gen: Box<dyn FnMut(usize, u64) -> Option<BulkOp> + 'a>,
    pub depth: usize,
    pub data: Vec<u8>,
    pub etcd: bool,
    pub hist: Histogram,
    pub errs: u64,
    pub tolerated_error: i32,
    pub succeeded: u64,
    pub alive: usize,
    pub stopped: Vec<bool>,
    pub save: Option<Vec<Vec<Vec<u8>>>>,
}

impl<'a> Driver for Bulk<'a> {
    fn fill(&mut self, ci: usize, c: &mut Connection, t: u64) {
        if self.stopped[ci] {
            return;
        }
        if self.etcd && c.hs < 2 {
            if c.hs == 0 {
                c.etcd_get(b"/zkb-none", true, u32::MAX, t);
                c.etcd_put(b"/zkb-none", b"x", u32::MAX, t)
            }
        }
        while c.depth(self.etcd) < self.depth {
            if self.etcd && c.send_window < self.data.len() as i64 + 200 {
                return;
            }
            match (self.gen)(ci, t) {
                Some(BulkOp::Create(p, fl)) => {
                    if self.etcd {
                        c.etcd_put(&p, &self.data, 0, t)
                    } else {
                        c.zk_create(&p, &self.data, fl, 0, t)
                    }
                }
                Some(BulkOp::Delete(p)) => c.zk_delete(&p, t),
                None => {
                    self.stopped[ci] = true;
                    break;
                }
            }
        }
    }

    fn done(&mut self, ci: usize, _c: &mut Connection, p: &PendingRequest, err: i32, body: &[u8], t: u64) {
        if p.key == u32::MAX {
            return;
        }
        if self.etcd && !p.fin {
            return;
        }
        if err != 0 && err != self.tolerated_error {
            self.errs += 1;
            if self.errs < 4 {
                eprintln!("err {} kind {}", err, p.kind)
            }
            return;
        }
        self.succeeded += 1;
        self.hist.add(t - p.t);
        if p.kind == K_CREATE && err == 0 && !self.etcd {
            let l = get_i32(body, 0) as usize;
            if body.len() != 4 + l {
                self.errs += 1;
                return;
            }
            if let Some(s) = &mut self.save {
                s[ci].push(body[4..].to_vec())
            }
        }
    }

    fn closed(&mut self, ci: usize) {
        self.alive -= 1;
        self.stopped[ci] = true
    }
}

pub fn bulk<'a>(
    e: &mut Engine,
    depth: usize,
    size: usize,
    tolerated_error: i32,
    save: bool,
    gen: Box<dyn FnMut(usize, u64) -> Option<BulkOp> + 'a>,
) -> (Bulk<'a>, f64) {
    let n = e.conns.len();
    let mut b = Bulk {
        gen,
        depth,
        data: vec![b'x'; size],
        etcd: e.etcd,
        hist: Histogram::new(),
        errs: 0,
        tolerated_error,
        succeeded: 0,
        alive: n,
        stopped: vec![false; n],
        save: if save { Some(vec![vec![]; n]) } else { None },
    };
    let t0 = now();
    e.kick(&mut b);
    loop {
        if e.conns.iter().enumerate().all(|(i, c)| b.stopped[i] && (!c.alive || c.depth(e.etcd) == 0)) {
            break;
        }
        e.poll(&mut b, 1000);
    }
    (b, (now() - t0) as f64 / 1e9)
}

pub fn ops_from_list<'a>(mut v: Vec<BulkOp>) -> Box<dyn FnMut(usize, u64) -> Option<BulkOp> + 'a> {
    v.reverse();
    Box::new(move |ci, _| if ci == 0 { v.pop() } else { None })
}

pub fn stamp(data: &mut [u8], key: u32) {
    if data.len() >= 4 {
        data[..4].copy_from_slice(&key.to_be_bytes())
    }
}

pub fn leaf_path(i: u64, fanout: u64) -> Vec<u8> {
    format!("/zkb/f/d{}/n{}", i / fanout, i % fanout).into_bytes()
}

pub fn fill_run(a: &Args) {
    let conns = a.n("conns", 8) as usize;
    let depth = a.n("pipeline", 128) as usize;
    let count = a.n("count", 1_000_000);
    let fan = a.n("fanout", 1000);
    let size = a.n("size", 100) as usize;
    let pids = a.pids();
    let etcd = a.etcd();
    let mut e = Engine::open(&a.hosts(), conns, etcd, 40000);
    if !etcd {
        let mut v = vec![BulkOp::Create(b"/zkb".to_vec(), 0), BulkOp::Create(b"/zkb/f".to_vec(), 0)];
        for i in 0..(count + fan - 1) / fan {
            v.push(BulkOp::Create(format!("/zkb/f/d{}", i).into_bytes(), 0))
        }
        let (b, _) = bulk(&mut e, 100, 0, -110, false, ops_from_list(v));
        if b.errs > 0 {
            die("fill: setup failed")
        }
        sleep_ms(300);
    }
    let mut i = 0;
    let p0 = pid_cpu(&pids);
    let (b, el) = bulk(
        &mut e,
        depth,
        size,
        -110,
        false,
        Box::new(move |_, _| {
            if i < count {
                let p = leaf_path(i, fan);
                let op = BulkOp::Create(p, 0);
                i += 1;
                Some(op)
            } else {
                None
            }
        }),
    );
    let p1 = pid_cpu(&pids);
    let (h, n, er) = (b.hist, b.succeeded, b.errs);
    e.close_all();
    let mut j = JsonLine::new();
    j.s("mode", "fill").n("count", n).f("secs", el).f("ops_s", n as f64 / el).hist("", &h).n("errors", er + e.xid_err);
    if !pids.is_empty() {
        j.f("srv_cpu_s_per_1k", (p1 - p0) * 1000.0 / n.max(1) as f64)
            .n("rss_kb", pid_mem(&pids, "VmRSS"))
            .n("hwm_kb", pid_mem(&pids, "VmHWM"));
    }
    j.f("load1", load1()).end();
}
