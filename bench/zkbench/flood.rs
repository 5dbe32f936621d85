//! The `flood` and `quiet` modes, which run at the same time in two processes and follow one schedule:
//!
//!     flood   | warm-up | alone | beside the quiet client | alone |
//!     quiet   | warm-up |       | measured                |       |
//!
//! The time alone is split in two, so that a drift in the server's speed cancels out. Failed requests and lost connections are counted,
//! and do not fail the run.
use crate::*;

const OP_PING: i32 = 11;
const OP_ADD_WATCH: i32 = 106;
const PERSISTENT_RECURSIVE: i32 = 1;
const KEY_COUNT: usize = 16;
/// The first parent in the tree of `fill`.
const LISTED_PATH: &str = "/zkb/f/d0";
const QUIET_INTERVAL_NS: u64 = 10_000_000;
const SECOND_NS: u64 = 1_000_000_000;

#[derive(Clone, Copy)]
struct Schedule {
    start: u64,
    warm_end: u64,
    shared_start: u64,
    shared_end: u64,
    end: u64,
}

impl Schedule {
    /// `--since` is the start of the warm-up, in milliseconds since 1970.
    fn new(a: &Args) -> Schedule {
        let start = now() + (a.n("since", 0) * 1_000_000).saturating_sub(epoch());
        let (warm_end, half) = (start + (a.f("warm", 1.0) * 1e9) as u64, (a.f("secs", 5.0) * 0.5e9) as u64);
        Schedule {
            start,
            warm_end,
            shared_start: warm_end + half,
            shared_end: warm_end + 3 * half,
            end: warm_end + 4 * half,
        }
    }

    fn is_shared(&self, t: u64) -> bool {
        (self.shared_start..self.shared_end).contains(&t)
    }

    fn await_start(&self) {
        std::thread::sleep(Duration::from_nanos(self.start.saturating_sub(now())))
    }
}

#[derive(Default)]
struct Tally {
    alone: u64,
    shared: u64,
    failed: u64,
    disconnects: u64,
}

impl Tally {
    fn add(&mut self, schedule: &Schedule, t: u64, count: u64) {
        if schedule.is_shared(t) {
            self.shared += count
        } else if (schedule.warm_end..schedule.end).contains(&t) {
            self.alone += count
        }
    }
}

struct Flood {
    etcd: bool,
    schedule: Schedule,
    request: String,
    paths: Vec<Vec<u8>>,
    data: Vec<u8>,
    depth: usize,
    sent: usize,
    /// The first connections only watch. Each has the start of a gRPC message that continues in the next frame.
    watchers: Vec<Vec<u8>>,
    tally: Tally,
}

impl Driver for Flood {
    fn fill(&mut self, ci: usize, c: &mut Connection, t: u64) {
        while ci >= self.watchers.len() && c.continue_upload() && c.depth(self.etcd) < self.depth {
            if self.etcd && c.send_window < 200 {
                return;
            }
            self.sent += 1;
            let path = &self.paths[self.sent % KEY_COUNT];
            match (self.request.as_str(), self.etcd) {
                ("set", false) => c.zk_set(path, &self.data, 0, t),
                ("set", true) => c.etcd_upload(path, &self.data, t),
                ("get", false) => c.zk_get(path, false, 0, t),
                ("get", true) => c.etcd_get(path, true, 0, t),
                ("list", false) => c.zk_list(LISTED_PATH.as_bytes(), t),
                ("list", true) => c.etcd_list(LISTED_PATH, t),
                _ => die("--request must be set, get, list or connect"),
            }
        }
    }

    fn done(&mut self, _: usize, _: &mut Connection, p: &PendingRequest, err: i32, _: &[u8], t: u64) {
        if err != 0 {
            self.tally.failed += 1
        } else if self.watchers.is_empty() && p.fin == self.etcd {
            self.tally.add(&self.schedule, t, 1)
        }
    }

    fn notify(&mut self, ci: usize, _: &mut Connection, body: &[u8], t: u64) {
        let mut count = !self.etcd as u64;
        if self.etcd {
            changes::for_messages(&mut self.watchers[ci], body, |response| {
                changes::for_fields(response, |field, _, _| count += (field == 11) as u64)
            })
        }
        self.tally.add(&self.schedule, t, count)
    }

    fn closed(&mut self, _: usize) {
        self.tally.disconnects += 1
    }
}

fn zk_request(c: &mut Connection, op: i32, path: &str, rest: &[u8]) {
    let xid = c.hdr(4 + path.len() + rest.len(), op);
    put_buffer(&mut c.w, path.as_bytes());
    c.w.extend_from_slice(rest);
    c.pending.push_back(PendingRequest { t: 0, key: 0, kind: K_GET, xid, fin: false, ok: false })
}

/// Creates the nodes, and then opens connections of which the first `watcher_count` watch everything below `/zkb`.
fn open(a: &Args, paths: &[Vec<u8>], watcher_count: usize, count: usize) -> Engine {
    let mut setup = Engine::open(&a.hosts(), 1, a.etcd(), 30000);
    let creates = [b"/zkb".to_vec()].iter().chain(paths).map(|path| BulkOp::Create(path.clone(), 0)).collect();
    if bulk(&mut setup, 32, 100, -110, false, ops_from_list(creates)).0.errs > 0 {
        die("cannot create the nodes")
    }
    setup.close_all();
    let mut e = Engine::open(&a.hosts(), watcher_count + count, a.etcd(), 30000);
    for (ci, c) in e.conns.iter_mut().enumerate() {
        match (ci < watcher_count, a.etcd()) {
            (true, true) => changes::request_watch(c),
            (true, false) => zk_request(c, OP_ADD_WATCH, "/zkb", &PERSISTENT_RECURSIVE.to_be_bytes()),
            (false, true) => {
                c.etcd_get(b"/zkb-none", true, u32::MAX, 0);
                c.etcd_put(b"/zkb-none", b"x", u32::MAX, 0)
            }
            (false, false) => {}
        }
    }
    e
}

/// Polls until `end`, and keeps idle sessions alive.
fn poll_until(e: &mut Engine, d: &mut impl Driver, end: u64) {
    while now() < end {
        let next_ping = end.min(now() + 5 * SECOND_NS);
        e.kick(d);
        while now() < next_ping {
            e.poll(d, 1)
        }
        for c in e.conns.iter_mut().filter(|c| !e.etcd && next_ping < end && c.pending.is_empty()) {
            [8, -2, OP_PING].into_iter().for_each(|word| put_i32(&mut c.w, word))
        }
    }
}

fn send_requests(a: &Args, schedule: Schedule) -> Tally {
    let mut d = Flood {
        etcd: a.etcd(),
        schedule,
        request: a.s("request", "set"),
        paths: load::key_paths("/zkb", KEY_COUNT),
        data: vec![0; a.n("size", 100) as usize],
        depth: a.n("pipeline", 1) as usize,
        sent: 0,
        watchers: vec![vec![]; a.n("watchers", 0) as usize],
        tally: Tally::default(),
    };
    randomize(&mut d.data, 0);
    let mut e = open(a, &d.paths, d.watchers.len(), a.n("conns", 4) as usize);
    schedule.await_start();
    poll_until(&mut e, &mut d, schedule.end);
    d.tally
}

/// Opens and closes a session. etcd has none, so a connection reads one key instead.
fn visit(fd: i32, etcd: bool) -> Option<()> {
    let mut c = new_conn(fd);
    set_timeout(fd, 10_000);
    if !etcd {
        write_all(fd, &connect_req(0, &[0; 16], 10000)).then(|| read_frame(fd))??;
        c.zk_close(0);
        return write_all(fd, &c.w).then(|| read_frame(fd))?.map(drop);
    }
    c.h2_preface();
    c.etcd_get(b"/zkb-none", true, 0, 0);
    write_all(fd, &c.w).then_some(())?;
    let mut header = [0; 9];
    // The reply ends with a HEADERS frame that has the flag END_STREAM.
    while header[3] != 1 || header[4] & 1 == 0 {
        (read_exact(fd, &mut header) && read_exact(fd, &mut vec![0; get_i32(&header, 0) as usize >> 8])).then_some(())?
    }
    Some(())
}

fn open_connections(a: &Args, schedule: Schedule) -> Tally {
    let (host, etcd, tally) = (a.hosts()[0], a.etcd(), std::sync::Mutex::new(Tally::default()));
    schedule.await_start();
    let repeat = || {
        while now() < schedule.end {
            let fd = raw_connect(&host, false);
            match visit(fd, etcd) {
                Some(()) => tally.lock().unwrap().add(&schedule, now(), 1),
                None => tally.lock().unwrap().failed += 1,
            }
            reset(fd)
        }
    };
    std::thread::scope(|scope| (0..a.n("conns", 4)).for_each(|_| drop(scope.spawn(repeat))));
    tally.into_inner().unwrap()
}

pub fn flood_run(a: &Args) {
    let (schedule, seconds) = (Schedule::new(a), a.f("secs", 5.0));
    let tally =
        if a.s("request", "") == "connect" { open_connections(a, schedule) } else { send_requests(a, schedule) };
    JsonLine::new()
        .f("alone_s", tally.alone as f64 / seconds)
        .f("shared_s", tally.shared as f64 / seconds)
        .n("failed", tally.failed)
        .n("disconnects", tally.disconnects)
        .end()
}

/// Connection 0 writes and connection 1 reads, so that session order does not make a read wait for a write.
struct Quiet {
    etcd: bool,
    schedule: Schedule,
    latencies: [Histogram; 2],
    tally: Tally,
}

impl Driver for Quiet {
    fn fill(&mut self, _: usize, _: &mut Connection, _: u64) {}

    fn done(&mut self, ci: usize, _: &mut Connection, p: &PendingRequest, err: i32, _: &[u8], t: u64) {
        if self.schedule.is_shared(p.t) && p.fin == self.etcd {
            if err == 0 {
                self.latencies[ci].add(t - p.t)
            } else {
                self.tally.failed += 1
            }
        }
    }

    fn closed(&mut self, _: usize) {
        self.tally.disconnects += 1
    }
}

/// Sends at a fixed rate without waiting for replies, so that a stall counts for as long as it lasts.
pub fn quiet_run(a: &Args) {
    let (schedule, etcd, path) = (Schedule::new(a), a.etcd(), b"/quiet");
    let mut d = Quiet { etcd, schedule, latencies: [Histogram::new(), Histogram::new()], tally: Tally::default() };
    let mut e = open(a, &[path.to_vec()], 0, 2);
    for (from, until) in [(schedule.start, schedule.warm_end), (schedule.shared_start, schedule.shared_end)] {
        for (turn, due) in (from..until).step_by(QUIET_INTERVAL_NS as usize / 2).enumerate() {
            poll_until(&mut e, &mut d, due);
            let c = &mut e.conns[turn % 2];
            match (turn % 2, etcd) {
                (0, false) => c.zk_set(path, &[0; 100], 0, now()),
                (0, true) => c.etcd_put(path, &[0; 100], 0, now()),
                (_, false) => c.zk_get(path, false, 0, now()),
                (_, true) => c.etcd_get(path, true, 0, now()),
            }
            e.kick(&mut d)
        }
    }
    while now() < schedule.end + 5 * SECOND_NS && e.conns.iter().any(|c| c.alive && c.depth(etcd) > 0) {
        e.poll(&mut d, 10)
    }
    // An unanswered request has failed, and its wait so far is a lower bound of its latency.
    for (ci, c) in e.conns.iter().enumerate() {
        for p in c.pending.iter().filter(|p| !p.fin && schedule.is_shared(p.t)) {
            d.latencies[ci].add(now() - p.t);
            d.tally.failed += 1
        }
    }
    JsonLine::new()
        .hist("w_", &d.latencies[0])
        .hist("r_", &d.latencies[1])
        .n("failed", d.tally.failed)
        .n("disconnects", d.tally.disconnects)
        .end()
}
