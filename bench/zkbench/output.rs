//! The result of a run, printed as one line of JSON.
use crate::*;

pub struct JsonLine(String);
impl JsonLine {
    pub fn new() -> JsonLine {
        JsonLine(String::from("{"))
    }

    pub fn raw(&mut self, k: &str, v: String) -> &mut JsonLine {
        if self.0.len() > 1 {
            self.0.push(',')
        }
        self.0.push_str(&format!("\"{}\":{}", k, v));
        self
    }

    pub fn s(&mut self, k: &str, v: &str) -> &mut JsonLine {
        self.raw(k, format!("{:?}", v))
    }

    pub fn n(&mut self, k: &str, v: u64) -> &mut JsonLine {
        self.raw(k, v.to_string())
    }

    pub fn f(&mut self, k: &str, v: f64) -> &mut JsonLine {
        let s = if v.abs() >= 1000.0 { format!("{:.0}", v) } else { format!("{:.3}", v) };
        self.raw(k, s)
    }

    pub fn hist(&mut self, p: &str, h: &Histogram) -> &mut JsonLine {
        for (n, q) in [("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("p999", 0.999)] {
            self.f(&format!("{}{}", p, n), h.q(q));
        }
        self.f(&format!("{}max", p), h.max as f64 / 1e3);
        self.f(&format!("{}mean", p), if h.n > 0 { h.sum as f64 / h.n as f64 / 1e3 } else { 0.0 })
    }

    pub fn end(&mut self) {
        self.0.push('}');
        println!("{}", self.0)
    }
}
