//! One connection, and the encoding of requests for ZooKeeper and for etcd (gRPC over HTTP/2).
use crate::*;

pub fn put_i32(b: &mut Vec<u8>, v: i32) {
    b.extend_from_slice(&v.to_be_bytes())
}

pub fn put_i64(b: &mut Vec<u8>, v: i64) {
    b.extend_from_slice(&v.to_be_bytes())
}

pub fn put_buffer(b: &mut Vec<u8>, v: &[u8]) {
    put_i32(b, v.len() as i32);
    b.extend_from_slice(v)
}

#[inline]
pub fn get_i32(b: &[u8], o: usize) -> i32 {
    i32::from_be_bytes([b[o], b[o + 1], b[o + 2], b[o + 3]])
}

#[inline]
pub fn get_i64(b: &[u8], o: usize) -> i64 {
    ((get_i32(b, o) as i64) << 32) | (get_i32(b, o + 4) as u32 as i64)
}

pub fn put_varint(b: &mut Vec<u8>, mut v: usize) {
    while v >= 128 {
        b.push((v as u8) | 128);
        v >>= 7
    }
    b.push(v as u8)
}

pub fn varint_length(v: usize) -> usize {
    let mut n = 1;
    let mut v = v;
    while v >= 128 {
        v >>= 7;
        n += 1
    }
    n
}

pub fn get_varint(b: &[u8], p: &mut usize) -> usize {
    let mut r = 0usize;
    let mut s = 0;
    while *p < b.len() {
        let x = b[*p];
        *p += 1;
        r |= ((x & 127) as usize) << s;
        if x < 128 {
            break;
        }
        s += 7
    }
    r
}

pub fn connect_req(sid: i64, password: &[u8; 16], timeout: i32) -> Vec<u8> {
    let mut b = Vec::new();
    put_i32(&mut b, 45);
    put_i32(&mut b, 0);
    put_i64(&mut b, 0);
    put_i32(&mut b, timeout);
    put_i64(&mut b, sid);
    put_buffer(&mut b, password);
    b.push(0);
    b
}

#[derive(Clone, Copy)]
pub struct PendingRequest {
    pub t: u64,
    pub key: u32,
    pub kind: u8,
    pub xid: i32,
    pub fin: bool,
    pub ok: bool,
}

pub const K_GET: u8 = 1;
pub const K_SET: u8 = 2;
pub const K_CREATE: u8 = 3;
pub const K_DELETE: u8 = 4;
pub const K_EXISTS: u8 = 5;
pub const K_CLOSE: u8 = 6;
pub const K_SYNC: u8 = 7;
pub const K_LIST: u8 = 9;

pub struct Connection {
    pub fd: i32,
    pub left: Vec<u8>,
    pub w: Vec<u8>,
    pub wp: usize,
    pub wants_write: bool,
    pub pending: VecDeque<PendingRequest>,
    pub xid: i32,
    pub last_zxid: i64,
    pub alive: bool,
    pub sid: i64,
    pub password: [u8; 16],
    pub timeout: i32,
    // etcd (HTTP/2)
    pub next_sid: u32,
    pub base_sid: u32,
    pub send_window: i64,
    pub consumed: u64,
    pub hs: u8,
    pub inflight: usize,
}

impl Connection {
    pub fn depth(&self, etcd: bool) -> usize {
        if etcd {
            self.inflight
        } else {
            self.pending.len()
        }
    }

    pub fn hdr(&mut self, len: usize, op: i32) -> i32 {
        self.xid += 1;
        let x = self.xid;
        put_i32(&mut self.w, (8 + len) as i32);
        put_i32(&mut self.w, x);
        put_i32(&mut self.w, op);
        x
    }

    // path: bare bytes
    pub fn zk_get(&mut self, path: &[u8], watch: bool, key: u32, t: u64) {
        let x = self.hdr(4 + path.len() + 1, 4);
        put_buffer(&mut self.w, path);
        self.w.push(watch as u8);
        self.pending.push_back(PendingRequest { t, key, kind: K_GET, xid: x, fin: false, ok: false });
    }

    pub fn zk_exists(&mut self, path: &[u8], watch: bool, key: u32, t: u64) {
        let x = self.hdr(4 + path.len() + 1, 3);
        put_buffer(&mut self.w, path);
        self.w.push(watch as u8);
        self.pending.push_back(PendingRequest { t, key, kind: K_EXISTS, xid: x, fin: false, ok: false });
    }

    pub fn zk_set(&mut self, path: &[u8], data: &[u8], key: u32, t: u64) {
        let x = self.hdr(4 + path.len() + 4 + data.len() + 4, 5);
        put_buffer(&mut self.w, path);
        put_buffer(&mut self.w, data);
        put_i32(&mut self.w, -1);
        self.pending.push_back(PendingRequest { t, key, kind: K_SET, xid: x, fin: false, ok: false });
    }

    pub fn zk_create(&mut self, path: &[u8], data: &[u8], flags: i32, key: u32, t: u64) {
        let acl = 4 + 4 + 4 + 5 + 4 + 6;
        let x = self.hdr(4 + path.len() + 4 + data.len() + acl + 4, 1);
        put_buffer(&mut self.w, path);
        put_buffer(&mut self.w, data);
        put_i32(&mut self.w, 1);
        put_i32(&mut self.w, 31);
        put_buffer(&mut self.w, b"world");
        put_buffer(&mut self.w, b"anyone");
        put_i32(&mut self.w, flags);
        self.pending.push_back(PendingRequest { t, key, kind: K_CREATE, xid: x, fin: false, ok: false });
    }

    pub fn zk_delete(&mut self, path: &[u8], t: u64) {
        let x = self.hdr(4 + path.len() + 4, 2);
        put_buffer(&mut self.w, path);
        put_i32(&mut self.w, -1);
        self.pending.push_back(PendingRequest { t, key: 0, kind: K_DELETE, xid: x, fin: false, ok: false });
    }

    pub fn zk_list(&mut self, path: &[u8], t: u64) {
        let x = self.hdr(4 + path.len() + 1, 8);
        put_buffer(&mut self.w, path);
        self.w.push(0);
        self.pending.push_back(PendingRequest { t, key: 0, kind: K_LIST, xid: x, fin: false, ok: false });
    }

    pub fn zk_sync(&mut self, path: &[u8], t: u64) {
        let x = self.hdr(4 + path.len(), 9);
        put_buffer(&mut self.w, path);
        self.pending.push_back(PendingRequest { t, key: 0, kind: K_SYNC, xid: x, fin: false, ok: false });
    }

    pub fn zk_close(&mut self, t: u64) {
        let x = self.hdr(0, -11);
        self.pending.push_back(PendingRequest { t, key: 0, kind: K_CLOSE, xid: x, fin: false, ok: false });
    }

    // ---- etcd
    pub fn h2_frame(&mut self, len: usize, ty: u8, fl: u8, sid: u32) {
        self.w.extend_from_slice(&[(len >> 16) as u8, (len >> 8) as u8, len as u8, ty, fl]);
        self.w.extend_from_slice(&sid.to_be_bytes());
    }

    pub fn h2_preface(&mut self) {
        self.w.extend_from_slice(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        self.h2_frame(6, 4, 0, 0);
        self.w.extend_from_slice(&[0, 4, 0x7f, 0xff, 0xff, 0xff]);
        self.h2_frame(4, 8, 0, 0);
        self.w.extend_from_slice(&(0x7fffffffu32 - 65535).to_be_bytes());
        self.send_window = 65535;
        self.next_sid = 1;
        self.base_sid = 1;
    }

    // which: 0 Range, 1 Put.  The first two requests on a connection must be Range then Put: they fill the
    // HPACK dynamic table as a usual gRPC client does; later requests are six index bytes.
    pub fn h2_headers(&mut self, which: u8, sid: u32) {
        let lit = |b: &mut Vec<u8>, n: u8, v: &[u8]| {
            b.push(0x40 | n);
            b.push(v.len() as u8);
            b.extend_from_slice(v)
        };
        let mut b: Vec<u8> = Vec::with_capacity(96);
        b.push(0x83);
        b.push(0x86);
        if self.hs == 0 {
            assert!(which == 0);
            lit(&mut b, 4, b"/etcdserverpb.KV/Range");
            lit(&mut b, 1, b"127.0.0.1");
            lit(&mut b, 31, b"application/grpc");
            b.push(0x40);
            b.push(2);
            b.extend_from_slice(b"te");
            b.push(8);
            b.extend_from_slice(b"trailers");
            self.hs = 1;
        } else if self.hs == 1 {
            assert!(which == 1);
            lit(&mut b, 4, b"/etcdserverpb.KV/Put");
            b.extend_from_slice(&[0x80 | 65, 0x80 | 64, 0x80 | 63]);
            self.hs = 2;
        } else {
            b.extend_from_slice(&[if which == 0 { 0x80 | 66 } else { 0x80 | 62 }, 0x80 | 65, 0x80 | 64, 0x80 | 63]);
        }
        self.h2_frame(b.len(), 1, 4, sid);
        self.w.extend_from_slice(&b);
    }

    pub fn e_open(&mut self, which: u8, mlen: usize) -> u32 {
        let sid = self.next_sid;
        self.next_sid += 2;
        self.h2_headers(which, sid);
        self.h2_frame(5 + mlen, 0, 1, sid);
        self.w.push(0);
        put_i32(&mut self.w, mlen as i32);
        self.send_window -= 5 + mlen as i64;
        self.inflight += 1;
        sid
    }

    pub fn etcd_get(&mut self, key: &[u8], serializable: bool, k: u32, t: u64) {
        let l = 1 + varint_length(key.len()) + key.len() + if serializable { 2 } else { 0 };
        let sid = self.e_open(0, l);
        self.w.push(0x0a);
        put_varint(&mut self.w, key.len());
        self.w.extend_from_slice(key);
        if serializable {
            self.w.extend_from_slice(&[0x38, 1])
        }
        self.pending.push_back(PendingRequest { t, key: k, kind: K_GET, xid: sid as i32, fin: false, ok: false });
    }

    pub fn etcd_put(&mut self, key: &[u8], val: &[u8], k: u32, t: u64) {
        let l = 1 + varint_length(key.len()) + key.len() + 1 + varint_length(val.len()) + val.len();
        let sid = self.e_open(1, l);
        self.w.push(0x0a);
        put_varint(&mut self.w, key.len());
        self.w.extend_from_slice(key);
        self.w.push(0x12);
        put_varint(&mut self.w, val.len());
        self.w.extend_from_slice(val);
        self.pending.push_back(PendingRequest { t, key: k, kind: K_SET, xid: sid as i32, fin: false, ok: false });
    }
}
