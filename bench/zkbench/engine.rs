//! The epoll loop. It decodes replies, checks their order and hands them to a `Driver`.
use crate::*;

pub trait Driver {
    fn fill(&mut self, ci: usize, c: &mut Connection, t: u64);
    fn done(&mut self, ci: usize, c: &mut Connection, p: &PendingRequest, err: i32, body: &[u8], t: u64);
    fn closed(&mut self, ci: usize);
}

pub struct Engine {
    pub ep: i32,
    pub conns: Vec<Connection>,
    pub buf: Vec<u8>,
    pub etcd: bool,
    pub xid_err: u64,
    pub zxid_regress: u64,
}

pub fn raw_connect(a: &SocketAddrV4, nonblock: bool) -> i32 {
    unsafe {
        let fd = socket(2, 1 | 0o2000000 | if nonblock { 0o4000 } else { 0 }, 0);
        if fd < 0 {
            return -1;
        }
        let sa =
            SockaddrIn { family: 2, port: a.port().to_be(), addr: u32::from_ne_bytes(a.ip().octets()), zero: [0; 8] };
        let r = connect(fd, &sa, 16);
        if r < 0 && errno() != 115 {
            close(fd);
            return -1;
        }
        let one = 1i32;
        setsockopt(fd, 6, 1, &one, 4);
        start_tls(fd);
        fd
    }
}

/// Closes the socket with a reset, which leaves no port in TIME_WAIT.
pub fn reset(fd: i32) {
    unsafe {
        setsockopt(fd, 1, 13, [1i32, 0].as_ptr(), 8);
        close(fd);
    }
}

pub fn set_nonblocking(fd: i32) {
    unsafe {
        fcntl(fd, 4, 0o4000);
    }
}

pub fn set_timeout(fd: i32, ms: u64) {
    let tv = [(ms / 1000) as i64, (ms % 1000 * 1000) as i64];
    unsafe {
        setsockopt(fd, 1, 20, tv.as_ptr() as *const i32, 16);
        setsockopt(fd, 1, 21, tv.as_ptr() as *const i32, 16);
    }
}

pub fn write_all(fd: i32, b: &[u8]) -> bool {
    let mut p = 0;
    while p < b.len() {
        let r = unsafe { write(fd, b[p..].as_ptr(), b.len() - p) };
        if r <= 0 {
            return false;
        }
        p += r as usize
    }
    true
}

pub fn read_exact(fd: i32, b: &mut [u8]) -> bool {
    let mut p = 0;
    while p < b.len() {
        let r = unsafe { read(fd, b[p..].as_mut_ptr(), b.len() - p) };
        if r <= 0 {
            return false;
        }
        p += r as usize
    }
    true
}

pub fn read_frame(fd: i32) -> Option<Vec<u8>> {
    let mut l = [0u8; 4];
    if !read_exact(fd, &mut l) {
        return None;
    }
    let n = get_i32(&l, 0);
    if n < 0 || n > 64 << 20 {
        return None;
    }
    let mut b = vec![0; n as usize];
    if !read_exact(fd, &mut b) {
        return None;
    }
    Some(b)
}

pub fn new_conn(fd: i32) -> Connection {
    Connection {
        fd,
        left: vec![],
        w: vec![],
        wp: 0,
        wants_write: false,
        pending: VecDeque::new(),
        xid: 0,
        last_zxid: 0,
        alive: true,
        sid: 0,
        password: [0; 16],
        timeout: 0,
        next_sid: 1,
        base_sid: 1,
        send_window: 0,
        consumed: 0,
        hs: 0,
        inflight: 0,
    }
}

impl Engine {
    pub fn open(hosts: &[SocketAddrV4], n: usize, etcd: bool, timeout: i32) -> Engine {
        Engine::open_with(hosts, n, etcd, timeout, 0)
    }

    /// Announces Quorate's protocol extensions, unless `capabilities` is 0.
    pub fn open_with(hosts: &[SocketAddrV4], n: usize, etcd: bool, timeout: i32, capabilities: i32) -> Engine {
        let mut request = connect_req(0, &[0; 16], timeout);
        if capabilities != 0 {
            request.extend_from_slice(b"Quor");
            put_i32(&mut request, capabilities);
            let length = request.len() as i32 - 4;
            request[..4].copy_from_slice(&length.to_be_bytes())
        }
        let mut e = Engine {
            ep: unsafe { epoll_create1(0) },
            conns: Vec::new(),
            buf: vec![0; 4 << 20],
            etcd,
            xid_err: 0,
            zxid_regress: 0,
        };
        let mut i = 0;
        // batches so that the accept backlog is not overrun
        while i < n {
            let hi = (i + 40).min(n);
            for k in i..hi {
                let h = k % hosts.len();
                let fd = raw_connect(&hosts[h], false);
                if fd < 0 {
                    die(&format!("connect {} failed: {}", hosts[h], errno()))
                }
                set_timeout(fd, 20000);
                let mut c = new_conn(fd);
                if !etcd {
                    if !write_all(fd, &request) {
                        die("write connect request")
                    }
                } else {
                    c.h2_preface()
                }
                e.conns.push(c);
            }
            for k in i..hi {
                let c = &mut e.conns[k];
                if !etcd {
                    let f = read_frame(c.fd).unwrap_or_else(|| die("no connect response"));
                    if f.len() < 36 {
                        die("short connect response")
                    }
                    c.timeout = get_i32(&f, 4);
                    c.sid = get_i64(&f, 8);
                    c.password.copy_from_slice(&f[20..36]);
                    if c.sid == 0 || c.timeout <= 0 {
                        die("session refused")
                    }
                }
                set_nonblocking(c.fd);
                let mut ev = EpollEvent { events: IN, data: k as u64 };
                unsafe { epoll_ctl(e.ep, 1, c.fd, &mut ev) };
            }
            i = hi;
        }
        e
    }

    pub fn flush(ep: i32, ci: usize, c: &mut Connection) {
        while c.wp < c.w.len() {
            let r = unsafe { write(c.fd, c.w[c.wp..].as_ptr(), c.w.len() - c.wp) };
            if r < 0 {
                break;
            }
            c.wp += r as usize;
        }
        let more = c.wp < c.w.len();
        if !more {
            c.w.clear();
            c.wp = 0
        } else if c.wp > 1 << 20 {
            c.w.drain(..c.wp);
            c.wp = 0
        }
        if more != c.wants_write {
            c.wants_write = more;
            let mut ev = EpollEvent { events: IN | if more { OUT } else { 0 }, data: ci as u64 };
            unsafe { epoll_ctl(ep, 3, c.fd, &mut ev) };
        }
    }

    pub fn kick<D: Driver>(&mut self, d: &mut D) {
        for ci in 0..self.conns.len() {
            let c = &mut self.conns[ci];
            if c.alive {
                d.fill(ci, c, now());
                Engine::flush(self.ep, ci, c)
            }
        }
    }

    pub fn poll<D: Driver>(&mut self, d: &mut D, timeout: i32) {
        let mut evs = [EpollEvent { events: 0, data: 0 }; 256];
        let n = unsafe { epoll_wait(self.ep, evs.as_mut_ptr(), 256, timeout) };
        if n <= 0 {
            return;
        }
        let mut buf = std::mem::take(&mut self.buf);
        for i in 0..n as usize {
            let ci = evs[i].data as usize;
            let evb = evs[i].events;
            let c = &mut self.conns[ci];
            if !c.alive {
                continue;
            }
            if evb & !OUT != 0 {
                let l = c.left.len();
                buf[..l].copy_from_slice(&c.left);
                c.left.clear();
                let r = unsafe { read(c.fd, buf[l..].as_mut_ptr(), 512 << 10) };
                let t = now();
                let mut dead = r == 0 || (r < 0 && errno() != 11 && errno() != 4);
                let tot = l + r.max(0) as usize;
                let mut p = 0;
                if !self.etcd {
                    while tot - p >= 4 {
                        let n = get_i32(&buf, p) as usize;
                        if n > 3 << 20 || n < 16 {
                            dead = true;
                            self.xid_err += 1;
                            break;
                        }
                        if tot - p < 4 + n {
                            break;
                        }
                        let f = &buf[p + 4..p + 4 + n];
                        p += 4 + n;
                        let xid = get_i32(f, 0);
                        // A watch event.
                        if xid == -1 {
                            continue;
                        }
                        if xid == -2 {
                            continue;
                        }
                        let zx = get_i64(f, 4);
                        if zx > 0 {
                            if zx < c.last_zxid {
                                self.zxid_regress += 1
                            }
                            c.last_zxid = zx
                        }
                        match c.pending.pop_front() {
                            Some(pe) if pe.xid == xid => d.done(ci, c, &pe, get_i32(f, 12), &f[16..], t),
                            _ => {
                                self.xid_err += 1;
                                dead = true;
                                break;
                            }
                        }
                    }
                } else {
                    while tot - p >= 9 {
                        let n = (buf[p] as usize) << 16 | (buf[p + 1] as usize) << 8 | buf[p + 2] as usize;
                        if tot - p < 9 + n {
                            break;
                        }
                        let (ty, fl) = (buf[p + 3], buf[p + 4]);
                        let sid = get_i32(&buf, p + 5) as u32 & 0x7fffffff;
                        let f = &buf[p + 9..p + 9 + n];
                        p += 9 + n;
                        match ty {
                            0 | 1 => {
                                if ty == 0 {
                                    c.consumed += n as u64
                                }
                                let idx = (sid.wrapping_sub(c.base_sid) / 2) as usize;
                                if idx >= c.pending.len() {
                                    self.xid_err += 1;
                                    continue;
                                }
                                let mut pe = c.pending[idx];
                                if ty == 0 && n >= 5 {
                                    pe.ok = true;
                                    c.pending[idx].ok = true;
                                    d.done(ci, c, &PendingRequest { fin: false, ..pe }, 0, &f[5..], t)
                                }
                                if fl & 1 != 0 {
                                    pe.fin = true;
                                    c.pending[idx].fin = true;
                                    c.inflight -= 1;
                                    let err = if pe.ok { 0 } else { -1 };
                                    if err != 0 && std::env::var("ZKB_DEBUG").is_ok() {
                                        eprintln!("trailers-only: {:?}", String::from_utf8_lossy(f))
                                    }
                                    d.done(ci, c, &pe, err, &[], t);
                                    while c.pending.front().map_or(false, |x| x.fin) {
                                        c.pending.pop_front();
                                        c.base_sid += 2
                                    }
                                }
                            }
                            3 => {
                                // RST_STREAM, which gRPC may also send after a complete reply
                                let idx = (sid.wrapping_sub(c.base_sid) / 2) as usize;
                                if idx < c.pending.len() && !c.pending[idx].fin {
                                    let pe = PendingRequest { fin: true, ..c.pending[idx] };
                                    c.pending[idx].fin = true;
                                    c.inflight -= 1;
                                    d.done(ci, c, &pe, -1, &[], t)
                                }
                            }
                            4 => {
                                if fl & 1 == 0 {
                                    c.h2_frame(0, 4, 1, 0)
                                }
                            }
                            6 => {
                                if fl & 1 == 0 {
                                    let pl = f.to_vec();
                                    c.h2_frame(8, 6, 1, 0);
                                    c.w.extend_from_slice(&pl)
                                }
                            }
                            7 => {
                                dead = true;
                                if std::env::var("ZKB_DEBUG").is_ok() {
                                    eprintln!("GOAWAY {:?}", String::from_utf8_lossy(f))
                                }
                            }
                            8 => {
                                if sid == 0 {
                                    c.send_window += get_i32(f, 0) as i64
                                }
                            }
                            _ => {}
                        }
                    }
                    if c.consumed > 1 << 29 {
                        let inc = c.consumed as u32;
                        c.h2_frame(4, 8, 0, 0);
                        c.w.extend_from_slice(&inc.to_be_bytes());
                        c.consumed = 0
                    }
                }
                if p < tot {
                    c.left.extend_from_slice(&buf[p..tot])
                }
                if dead {
                    c.alive = false;
                    unsafe {
                        epoll_ctl(self.ep, 2, c.fd, std::ptr::null_mut());
                        close(c.fd)
                    };
                    d.closed(ci);
                    continue;
                }
                d.fill(ci, c, t);
            }
            Engine::flush(self.ep, ci, c);
        }
        self.buf = buf;
    }

    pub fn close_all(&mut self) {
        // orderly closeSession, then wait for the replies briefly
        if !self.etcd {
            struct N(usize);
            impl Driver for N {
                fn fill(&mut self, _: usize, _: &mut Connection, _: u64) {}
                fn done(&mut self, _: usize, _: &mut Connection, p: &PendingRequest, _: i32, _: &[u8], _: u64) {
                    if p.kind == K_CLOSE {
                        self.0 -= 1
                    }
                }
                fn closed(&mut self, _: usize) {}
            }
            let mut d = N(0);
            for ci in 0..self.conns.len() {
                let c = &mut self.conns[ci];
                if c.alive {
                    c.zk_close(now());
                    d.0 += 1;
                    Engine::flush(self.ep, ci, c)
                }
            }
            let end = now() + 5_000_000_000;
            while d.0 > 0 && now() < end {
                self.poll(&mut d, 50)
            }
        }
        for c in &self.conns {
            if c.alive {
                unsafe { close(c.fd) };
            }
        }
    }
}
