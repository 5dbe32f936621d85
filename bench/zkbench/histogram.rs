//! A log-linear latency histogram: nanoseconds in, microseconds out.

pub struct Histogram {
    pub b: Vec<u64>,
    pub n: u64,
    pub max: u64,
    pub sum: u64,
}

impl Histogram {
    pub fn new() -> Histogram {
        Histogram { b: vec![0; 3000], n: 0, max: 0, sum: 0 }
    }

    #[inline]
    pub fn add(&mut self, v: u64) {
        let i = if v < 64 {
            v as usize
        } else {
            let e = 63 - v.leading_zeros() as usize;
            (e - 5) * 64 + ((v >> (e - 6)) & 63) as usize
        };
        self.b[i.min(2999)] += 1;
        self.n += 1;
        self.sum += v;
        if v > self.max {
            self.max = v
        }
    }

    pub fn q(&self, q: f64) -> f64 {
        if self.n == 0 {
            return 0.0;
        }
        let want = ((self.n as f64 * q).ceil() as u64).max(1);
        let mut s = 0;
        for (i, c) in self.b.iter().enumerate() {
            s += c;
            if s >= want {
                if i < 64 {
                    return i as f64 / 1e3;
                }
                let e = i / 64 + 5;
                return (((64 + (i % 64)) as u64) << (e - 6)) as f64 * (1.0 + 1.0 / 256.0) / 1e3;
            }
        }
        self.max as f64 / 1e3
    }

    pub fn merge(&mut self, o: &Histogram) {
        for i in 0..3000 {
            self.b[i] += o.b[i]
        }
        self.n += o.n;
        self.sum += o.sum;
        self.max = self.max.max(o.max);
    }
}
