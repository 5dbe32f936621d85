//! Linux system calls, clocks, and the CPU time and memory of processes.
use crate::*;

#[repr(C, packed)]
#[derive(Clone, Copy)]
pub struct EpollEvent {
    pub events: u32,
    pub data: u64,
}

#[repr(C)]
pub struct SockaddrIn {
    pub family: u16,
    pub port: u16,
    pub addr: u32,
    pub zero: [u8; 8],
}

#[repr(C)]
pub struct Rlimit {
    pub cur: u64,
    pub max: u64,
}

#[repr(C)]
pub struct Timespec {
    pub sec: i64,
    pub nsec: i64,
}

#[repr(C)]
pub struct Rusage {
    pub utime: [i64; 2],
    pub stime: [i64; 2],
    pub rest: [i64; 14],
}

extern "C" {
    pub fn epoll_create1(flags: i32) -> i32;
    pub fn epoll_ctl(ep: i32, op: i32, fd: i32, ev: *mut EpollEvent) -> i32;
    pub fn epoll_wait(ep: i32, evs: *mut EpollEvent, max: i32, timeout: i32) -> i32;
    fn ppoll(fds: *mut [i32; 2], count: u64, timeout: *const Timespec, mask: *const u8) -> i32;
    pub fn socket(d: i32, t: i32, p: i32) -> i32;
    pub fn connect(fd: i32, a: *const SockaddrIn, len: u32) -> i32;
    pub fn setsockopt(fd: i32, lvl: i32, name: i32, v: *const i32, len: u32) -> i32;
    pub fn fcntl(fd: i32, cmd: i32, arg: i32) -> i32;
    pub fn kill(pid: i32, sig: i32) -> i32;
    pub fn getrusage(who: i32, ru: *mut Rusage) -> i32;
    pub fn setrlimit(r: i32, l: *const Rlimit) -> i32;
    pub fn clock_gettime(c: i32, t: *mut Timespec) -> i32;
}

pub const IN: u32 = 1;
pub const OUT: u32 = 4;

pub fn now() -> u64 {
    let mut t = Timespec { sec: 0, nsec: 0 };
    unsafe { clock_gettime(1, &mut t) };
    t.sec as u64 * 1_000_000_000 + t.nsec as u64
}

pub fn epoch() -> u64 {
    let mut t = Timespec { sec: 0, nsec: 0 };
    unsafe { clock_gettime(0, &mut t) };
    t.sec as u64 * 1_000_000_000 + t.nsec as u64
}

pub fn own_cpu() -> f64 {
    let mut r = Rusage { utime: [0; 2], stime: [0; 2], rest: [0; 14] };
    unsafe { getrusage(0, &mut r) };
    (r.utime[0] + r.stime[0]) as f64 + (r.utime[1] + r.stime[1]) as f64 / 1e6
}

pub fn sleep_ms(ms: u64) {
    std::thread::sleep(Duration::from_millis(ms))
}

/// Waits for input until the given time, more precisely than `epoll_wait` can.
pub fn await_input(fd: i32, until: u64) {
    let left = until.saturating_sub(now()) as i64;
    let timeout = Timespec { sec: left / 1_000_000_000, nsec: left % 1_000_000_000 };
    unsafe { ppoll(&mut [fd, IN as i32], 1, &timeout, std::ptr::null()) };
}

pub fn errno() -> i32 {
    std::io::Error::last_os_error().raw_os_error().unwrap_or(0)
}

pub fn die(m: &str) -> ! {
    println!("{{\"error\":{:?}}}", m);
    std::process::exit(2)
}

pub fn pid_cpu(pids: &[i32]) -> f64 {
    let mut t = 0.0;
    for p in pids {
        if let Ok(s) = std::fs::read_to_string(format!("/proc/{}/stat", p)) {
            if let Some(i) = s.rfind(')') {
                let f: Vec<&str> = s[i + 2..].split(' ').collect();
                t += (f[11].parse::<u64>().unwrap_or(0) + f[12].parse::<u64>().unwrap_or(0)) as f64 / 100.0;
            }
        }
    }
    t
}

pub fn pid_mem(pids: &[i32], key: &str) -> u64 {
    let mut t = 0;
    for p in pids {
        if let Ok(s) = std::fs::read_to_string(format!("/proc/{}/status", p)) {
            for l in s.lines() {
                if l.starts_with(key) {
                    t += l.split_whitespace().nth(1).and_then(|x| x.parse::<u64>().ok()).unwrap_or(0)
                }
            }
        }
    }
    t
}

pub fn load1() -> f64 {
    std::fs::read_to_string("/proc/loadavg")
        .ok()
        .and_then(|s| s.split(' ').next().and_then(|x| x.parse().ok()))
        .unwrap_or(0.0)
}

// jiffies: (total busy incl. steal, steal, total)
pub fn sys_cpu() -> (f64, f64) {
    let s = std::fs::read_to_string("/proc/stat").unwrap_or_default();
    let v: Vec<f64> =
        s.lines().next().unwrap_or("").split_whitespace().skip(1).map(|x| x.parse().unwrap_or(0.0) / 100.0).collect();
    if v.len() < 8 {
        return (0.0, 0.0);
    }
    (v[0] + v[1] + v[2] + v[5] + v[6], v[7])
}
