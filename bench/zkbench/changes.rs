//! The `changes` mode: writers set the keys of `load`, and readers follow them through Quorate's change stream or etcd's watch.
//! Each reader has its own connection, and must receive every write once and in order.
use crate::*;

const CHANGES_CAPABILITY: i32 = 512;
const OP_READ_CHANGES: i32 = 607;
const SCOPE_SUBTREE: u8 = 2;
const REQUEST_WAITS: u8 = 2;
const PAGE_PENDING: u8 = 4;
const STAT_BYTES: usize = 68;
/// A value starts with the run's ID and the write's number.
const STAMP_BYTES: usize = 16;
/// Unpaced writers wait when the slowest reader is this many writes behind, so that the rate is one that the readers sustain.
const LEAD_MAX: usize = 10_000;

#[derive(Default)]
struct Reader {
    is_open: bool,
    count: usize,
    /// The zxid or revision of the last change.
    position: i64,
    /// The start of a gRPC message that continues in the next frame.
    partial: Vec<u8>,
}

struct Changes {
    etcd: bool,
    run_id: i64,
    paths: Vec<Vec<u8>>,
    data: Vec<u8>,
    /// The first connections belong to the readers, and the others to the writers.
    readers: Vec<Reader>,
    depth: usize,
    /// The number of writes that may have been sent by now.
    allowed: usize,
    sent_at: Vec<u64>,
    acknowledged_at: Vec<u64>,
    acknowledged: usize,
    /// The write and the time of each delivery, if the writes are paced.
    deliveries: Option<Vec<(usize, u64)>>,
    errors: u64,
    first_error: String,
}

/// Reads a jute buffer, of which null is empty.
fn take_buffer<'a>(b: &'a [u8], p: &mut usize) -> &'a [u8] {
    let start = *p + 4;
    *p = start + get_i32(b, *p).max(0) as usize;
    &b[start..*p]
}

/// Calls `visit` with the number and the integer or bytes of each field of a protobuf message.
pub fn for_fields<'a>(b: &'a [u8], mut visit: impl FnMut(usize, usize, &'a [u8])) {
    let mut p = 0;
    while p < b.len() {
        let (tag, n) = (get_varint(b, &mut p), get_varint(b, &mut p));
        let length = if tag & 7 == 0 { 0 } else { n };
        visit(tag >> 3, n, &b[p..p + length]);
        p += length
    }
}

/// Calls `visit` with each gRPC message that `frame` completes, and leaves the start of the next one in `partial`.
pub fn for_messages(partial: &mut Vec<u8>, frame: &[u8], mut visit: impl FnMut(&[u8])) {
    partial.extend_from_slice(frame);
    let mut p = 0;
    while partial.len() - p >= 5 && partial.len() - p - 5 >= get_i32(partial, p + 1) as usize {
        p += 1;
        visit(take_buffer(partial, &mut p))
    }
    partial.drain(..p);
}

fn request_changes(c: &mut Connection, cursor: Option<&[u8]>) {
    let xid = c.hdr(4 + 8 + 2 + 4 + cursor.map_or(0, |bytes| bytes.len()), OP_READ_CHANGES);
    put_i32(&mut c.w, 1);
    put_buffer(&mut c.w, b"/zkb");
    c.w.extend_from_slice(&[SCOPE_SUBTREE, REQUEST_WAITS]);
    match cursor {
        Some(bytes) => put_buffer(&mut c.w, bytes),
        None => put_i32(&mut c.w, -1),
    }
    c.pending.push_back(PendingRequest { t: 0, key: 0, kind: K_WATCH, xid, fin: false, ok: false })
}

/// Opens the connection's only gRPC stream, with a WatchCreateRequest for the prefix `/zkb/`.
pub fn request_watch(c: &mut Connection) {
    let headers =
        b"\x83\x86\x04\x19/etcdserverpb.Watch/Watch\x01\x09127.0.0.1\x0f\x10\x10application/grpc\x00\x02te\x08trailers";
    let message = b"\0\0\0\0\x10\x0a\x0e\x0a\x05/zkb/\x12\x05/zkb0";
    c.h2_frame(headers.len(), 1, 4, 1);
    c.w.extend_from_slice(headers);
    c.h2_frame(message.len(), 0, 0, 1);
    c.w.extend_from_slice(message);
    c.inflight += 1;
    c.pending.push_back(PendingRequest { t: 0, key: 0, kind: K_WATCH, xid: 1, fin: false, ok: false })
}

impl Changes {
    fn fail(&mut self, message: String) {
        self.errors += 1;
        if self.first_error.is_empty() {
            self.first_error = message
        }
    }

    fn deliver(&mut self, ci: usize, position: i64, path: &[u8], value: &[u8], t: u64) {
        // A follower may still be applying the writes of an earlier run.
        if value.len() != self.data.len() || get_i64(value, 0) != self.run_id {
            return;
        }
        let write = get_i64(value, 8) as usize;
        if position <= self.readers[ci].position || path != self.paths[write % self.paths.len()] {
            self.fail(format!("write {} is repeated, out of order or at another path", write))
        }
        self.readers[ci].position = position;
        self.readers[ci].count += 1;
        if let Some(deliveries) = &mut self.deliveries {
            deliveries.push((write, t))
        }
    }

    fn take_page(&mut self, ci: usize, c: &mut Connection, page: &[u8], t: u64) {
        if page[0] != 0 {
            return self.fail(format!("a page has the status {}", page[0]));
        }
        self.readers[ci].is_open = true;
        let mut p = 10;
        let cursor = take_buffer(page, &mut p);
        take_buffer(page, &mut p);
        let count = get_i32(page, p);
        p += 4;
        for _ in 0..count {
            let zxid = get_i64(page, p + 2);
            p += 10;
            let (path, value) = (take_buffer(page, &mut p), take_buffer(page, &mut p));
            p += STAT_BYTES;
            take_buffer(page, &mut p);
            self.deliver(ci, zxid, path, value, t)
        }
        if page[1] & PAGE_PENDING == 0 {
            request_changes(c, Some(cursor))
        }
    }

    fn take_watch_response(&mut self, ci: usize, response: &[u8], t: u64) {
        for_fields(response, |field, _, event| match field {
            3 => self.readers[ci].is_open = true,
            4 => self.fail("the watch was cancelled".into()),
            11 => for_fields(event, |field, _, key_value| {
                if field != 2 {
                    return;
                }
                let (mut revision, mut path, mut value) = (0, &key_value[..0], &key_value[..0]);
                for_fields(key_value, |field, number, bytes| match field {
                    1 => path = bytes,
                    3 => revision = number as i64,
                    5 => value = bytes,
                    _ => {}
                });
                self.deliver(ci, revision, path, value, t)
            }),
            _ => {}
        })
    }

    fn slowest_count(&self) -> usize {
        self.readers.iter().map(|reader| reader.count).min().unwrap_or(0)
    }

    fn delivered_count(&self) -> usize {
        self.readers.iter().map(|reader| reader.count).sum()
    }
}

impl Driver for Changes {
    fn fill(&mut self, ci: usize, c: &mut Connection, _t: u64) {
        if ci < self.readers.len() {
            return;
        }
        while self.sent_at.len() < self.allowed
            && c.depth(self.etcd) < self.depth
            && (!self.etcd || c.send_window > self.data.len() as i64 + 200)
        {
            let write = self.sent_at.len();
            let path = &self.paths[write % self.paths.len()];
            self.data[8..STAMP_BYTES].copy_from_slice(&(write as i64).to_be_bytes());
            if self.etcd {
                c.etcd_put(path, &self.data, write as u32, 0)
            } else {
                c.zk_set(path, &self.data, write as u32, 0)
            }
            self.sent_at.push(now());
            self.acknowledged_at.push(0)
        }
    }

    fn done(&mut self, ci: usize, c: &mut Connection, p: &PendingRequest, err: i32, body: &[u8], t: u64) {
        if err != 0 {
            self.fail(format!("op kind {} err {}", p.kind, err))
        } else if p.kind == K_WATCH {
            self.take_page(ci, c, body, t)
        } else if p.key != u32::MAX && !p.fin {
            self.acknowledged += 1;
            self.acknowledged_at[p.key as usize] = t
        }
    }

    fn notify(&mut self, ci: usize, c: &mut Connection, body: &[u8], t: u64) {
        if !self.etcd {
            return self.take_page(ci, c, &body[8..], t);
        }
        let mut bytes = std::mem::take(&mut self.readers[ci].partial);
        for_messages(&mut bytes, body, |response| self.take_watch_response(ci, response, t));
        self.readers[ci].partial = bytes
    }

    fn closed(&mut self, _ci: usize) {
        self.fail("connection dropped".into())
    }
}

fn poll_until(e: &mut Engine, d: &mut Changes, what: &str, is_done: impl Fn(&Engine, &Changes) -> bool) {
    let end = now() + 20_000_000_000;
    while !is_done(e, d) {
        if d.errors > 0 || now() > end {
            die(&format!("{} failed: {}", what, if d.errors > 0 { &d.first_error } else { "timeout" }))
        }
        e.poll(d, 10)
    }
}

/// Writes `rate` times a second from `start`, through each connection in turn, or as fast as the readers allow if `rate` is 0.
fn write_until(e: &mut Engine, d: &mut Changes, rate: u64, start: u64, end: u64) {
    let first = d.readers.len();
    let writer_count = e.conns.len() - first;
    while now() < end && d.errors == 0 {
        d.allowed =
            if rate == 0 { d.slowest_count() + LEAD_MAX } else { ((now() - start) * rate / 1_000_000_000) as usize };
        let next = d.sent_at.len();
        for ci in (next..next + writer_count).map(|turn| first + turn % writer_count) {
            d.fill(ci, &mut e.conns[ci], 0);
            Engine::flush(e.ep, ci, &mut e.conns[ci])
        }
        e.poll(d, 1)
    }
}

pub fn changes_run(a: &Args) {
    let (etcd, pids, rate) = (a.etcd(), a.pids(), a.n("rate", 0));
    let reader_count = a.n("readers", 1) as usize;
    let run_id = epoch() as i64;
    let mut data = vec![b'd'; a.n("size", 100) as usize];
    if data.len() < STAMP_BYTES {
        die("--size must be at least 16")
    }
    data[..8].copy_from_slice(&run_id.to_be_bytes());
    let mut d = Changes {
        etcd,
        run_id,
        paths: load::key_paths("/zkb", a.n("keys", 1000) as usize),
        data,
        readers: (0..reader_count).map(|_| Reader::default()).collect(),
        depth: if rate == 0 { a.n("pipeline", 64) as usize } else { usize::MAX },
        allowed: 0,
        sent_at: vec![],
        acknowledged_at: vec![],
        acknowledged: 0,
        deliveries: (rate > 0).then(Vec::new),
        errors: 0,
        first_error: String::new(),
    };
    let count = reader_count + a.n("conns", 20) as usize;
    let mut e = Engine::open_with(&a.hosts(), count, etcd, 30000, CHANGES_CAPABILITY);
    for (ci, c) in e.conns.iter_mut().enumerate() {
        match (ci < reader_count, etcd) {
            (true, true) => request_watch(c),
            (true, false) => request_changes(c, None),
            (false, true) => {
                c.etcd_get(b"/zkb-none", true, u32::MAX, 0);
                c.etcd_put(b"/zkb-none", b"x", u32::MAX, 0)
            }
            (false, false) => {}
        }
    }
    e.kick(&mut d);
    poll_until(&mut e, &mut d, "opening the streams", |e, d| {
        d.readers.iter().all(|reader| reader.is_open) && e.conns[reader_count..].iter().all(|c| c.depth(etcd) == 0)
    });

    let start = now();
    write_until(&mut e, &mut d, rate, start, start + (a.f("warm", 1.0) * 1e9) as u64);
    let (first_write, acknowledged, delivered) = (d.sent_at.len(), d.acknowledged, d.delivered_count());
    let (c0, p0, s0, t0) = (own_cpu(), pid_cpu(&pids), sys_cpu(), now());
    write_until(&mut e, &mut d, rate, start, t0 + (a.f("secs", 5.0) * 1e9) as u64);
    let (own, servers, all) = (own_cpu() - c0, pid_cpu(&pids) - p0, sys_cpu().0 - s0.0);
    let seconds = (now() - t0) as f64 / 1e9;
    let (acknowledged, delivered) = (d.acknowledged - acknowledged, d.delivered_count() - delivered);

    d.allowed = 0;
    poll_until(&mut e, &mut d, "delivering every write", |_, d| {
        d.acknowledged == d.sent_at.len() && d.slowest_count() >= d.sent_at.len()
    });
    if d.delivered_count() != reader_count * d.sent_at.len() {
        d.fail("a reader has more changes than were written".into())
    }
    e.close_all();

    let (mut since_send, mut since_reply) = (Histogram::new(), Histogram::new());
    for &(write, t) in d.deliveries.iter().flatten().filter(|(write, _)| *write >= first_write) {
        since_send.add(t - d.sent_at[write]);
        since_reply.add(t.saturating_sub(d.acknowledged_at[write]))
    }
    JsonLine::new()
        .s("mode", "changes")
        .f("writes_s", acknowledged as f64 / seconds)
        .f("delivered_s", delivered as f64 / seconds)
        .hist("send_", &since_send)
        .hist("reply_", &since_reply)
        .n("errors", d.errors + e.xid_err)
        .s("first_error", &d.first_error)
        .f("client_util", own / seconds)
        .f("srv_util", servers / seconds)
        .f("sys_other_util", (all - own - servers) / seconds)
        .end()
}
