//! The `connect` mode: opens and closes sessions.
use crate::*;

pub fn connect_run(a: &Args) {
    let hosts = a.hosts();
    let par = a.n("conns", 16) as usize;
    let secs = a.f("secs", 5.0);
    let warm = a.f("warm", 1.0);
    let pids = a.pids();
    struct S {
        fd: i32,
        st: u8,
        t: u64,
        buf: Vec<u8>,
        h: usize,
    }
    let ep = unsafe { epoll_create1(0) };
    let mut slots: Vec<S> = (0..par).map(|i| S { fd: -1, st: 0, t: 0, buf: vec![], h: i }).collect();
    let (mut est, mut full) = (Histogram::new(), Histogram::new());
    let mut errs = 0u64;
    let s = now();
    let t0 = s + (warm * 1e9) as u64;
    let t1 = t0 + (secs * 1e9) as u64;
    let req = connect_req(0, &[0; 16], 10000);
    let mut started = false;
    let (mut c0, mut p0, mut n) = (0.0, 0.0, 0u64);
    let start = |i: usize, sl: &mut S| -> bool {
        sl.h += par;
        sl.t = now();
        sl.buf.clear();
        sl.st = 1;
        sl.fd = raw_connect(&hosts[sl.h % hosts.len()], true);
        if sl.fd < 0 {
            return false;
        }
        let mut ev = EpollEvent { events: OUT, data: i as u64 };
        unsafe { epoll_ctl(ep, 1, sl.fd, &mut ev) };
        true
    };
    for i in 0..par {
        if !start(i, &mut slots[i]) {
            die("connect failed")
        }
    }
    let mut evs = vec![EpollEvent { events: 0, data: 0 }; 256];
    let mut b = vec![0u8; 65536];
    let close_req = {
        let mut w = vec![];
        put_i32(&mut w, 8);
        put_i32(&mut w, 1);
        put_i32(&mut w, -11);
        w
    };
    loop {
        let t = now();
        if !started && t >= t0 {
            started = true;
            c0 = own_cpu();
            p0 = pid_cpu(&pids)
        }
        if t >= t1 {
            break;
        }
        let k = unsafe { epoll_wait(ep, evs.as_mut_ptr(), 256, 10) };
        for q in 0..k.max(0) as usize {
            let i = evs[q].data as usize;
            let ev = evs[q].events;
            let sl = &mut slots[i];
            let mut bad = false;
            let mut restart = false;
            if sl.st == 1 && ev & OUT != 0 {
                if !write_all(sl.fd, &req) {
                    bad = true
                } else {
                    sl.st = 2;
                    let mut e = EpollEvent { events: IN, data: i as u64 };
                    unsafe { epoll_ctl(ep, 3, sl.fd, &mut e) };
                }
            } else {
                let r = unsafe { read(sl.fd, b.as_mut_ptr(), b.len()) };
                if r <= 0 {
                    bad = true
                } else {
                    sl.buf.extend_from_slice(&b[..r as usize]);
                    let t = now();
                    while sl.buf.len() >= 4 {
                        let n2 = get_i32(&sl.buf, 0) as usize;
                        if sl.buf.len() < 4 + n2 {
                            break;
                        }
                        if sl.st == 2 {
                            if n2 < 36 || get_i64(&sl.buf, 12) == 0 {
                                bad = true;
                                break;
                            }
                            if t >= t0 {
                                est.add(t - sl.t)
                            }
                            write_all(sl.fd, &close_req);
                            sl.st = 3;
                        } else {
                            if n2 != 16 || get_i32(&sl.buf, 4) != 1 || get_i32(&sl.buf, 16) != 0 {
                                bad = true;
                                break;
                            }
                            if t >= t0 {
                                full.add(t - sl.t);
                                n += 1
                            }
                            restart = true;
                        }
                        sl.buf.drain(..4 + n2);
                    }
                }
            }
            if bad {
                errs += 1;
                restart = true
            }
            if restart {
                reset(sl.fd);
                if !start(i, sl) {
                    errs += 1;
                    sleep_ms(5);
                    if !start(i, sl) {
                        die("reconnect failed")
                    }
                }
            }
        }
    }
    let el = (now() - t0) as f64 / 1e9;
    let (c1, p1) = (own_cpu(), pid_cpu(&pids));
    for s in &slots {
        reset(s.fd)
    }
    let mut j = JsonLine::new();
    j.s("mode", "connect")
        .n("conns", par as u64)
        .n("sessions", n)
        .f("sessions_s", n as f64 / el)
        .hist("est_", &est)
        .hist("", &full)
        .n("errors", errs)
        .f("client_us_op", (c1 - c0) * 1e6 / n.max(1) as f64);
    if !pids.is_empty() {
        j.f("srv_cpu_s_per_1k", (p1 - p0) * 1000.0 / n.max(1) as f64).n("hwm_kb", pid_mem(&pids, "VmHWM"));
    }
    j.f("load1", load1()).end();
}
