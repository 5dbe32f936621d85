;; Adler-32 and CRC-32, sixteen bytes at a time. `npm run generate` assembles this file into vector-checksums.ts.
;;
;; The memory holds:
;;
;;         0   sixteen tables for CRC-32, which the loader fills
;;     16384   three vectors of factors for Adler-32
;;     17408   the bytes to checksum, which may be overwritten, as may the 304 bytes before them
(module
  (memory (export "memory") 1 1)

  ;; Factors of 16 bits. As constants in the code they would be rebuilt in every iteration.
  (data (i32.const 16384)
    "\01\00\01\00\01\00\01\00\01\00\01\00\01\00\01\00"
    "\10\00\0f\00\0e\00\0d\00\0c\00\0b\00\0a\00\09\00"
    "\08\00\07\00\06\00\05\00\04\00\03\00\02\00\01\00")

  (func $total (param $lanes v128) (result i32)
    (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $lanes)) (i32x4.extract_lane 1 (local.get $lanes)))
      (i32.add (i32x4.extract_lane 2 (local.get $lanes)) (i32x4.extract_lane 3 (local.get $lanes)))))

  ;; Continues an Adler-32 (RFC 1950, section 8.2) over the bytes from $at to $end.
  ;;
  ;; A run of vectors adds its bytes to `a`. To `b` it adds the old `a` once per byte, and each byte multiplied by its distance from the
  ;; run's end. A run has at most 4,096 bytes, so that no sum overflows.
  (func (export "adler32") (param $seed i32) (param $at i32) (param $end i32) (result i32)
    (local $a i32) (local $b i32) (local $runBytes i32) (local $runEnd i32)
    (local $ones v128) (local $lowWeights v128) (local $highWeights v128)
    (local $low v128) (local $high v128) (local $sums v128) (local $earlierSums v128) (local $weighted v128)
    (local.set $a (i32.and (local.get $seed) (i32.const 0xffff)))
    (local.set $b (i32.shr_u (local.get $seed) (i32.const 16)))
    (local.set $ones (v128.load (i32.const 16384)))
    (local.set $lowWeights (v128.load (i32.const 16400)))
    (local.set $highWeights (v128.load (i32.const 16416)))

    (loop $runs
      (local.set $runBytes (i32.and (i32.sub (local.get $end) (local.get $at)) (i32.const -16)))
      (if (i32.gt_u (local.get $runBytes) (i32.const 4096)) (then (local.set $runBytes (i32.const 4096))))
      (if (local.get $runBytes)
        (then
          (local.set $runEnd (i32.add (local.get $at) (local.get $runBytes)))
          (local.set $sums (local.tee $earlierSums (local.tee $weighted (v128.const i64x2 0 0))))
          (loop $vectors
            (local.set $low (v128.load8x8_u (local.get $at)))
            (local.set $high (v128.load8x8_u offset=8 (local.get $at)))
            (local.set $earlierSums (i32x4.add (local.get $earlierSums) (local.get $sums)))
            (local.set $sums
              (i32x4.add (local.get $sums) (i32x4.dot_i16x8_s (i16x8.add (local.get $low) (local.get $high)) (local.get $ones))))
            (local.set $weighted
              (i32x4.add
                (local.get $weighted)
                (i32x4.add
                  (i32x4.dot_i16x8_s (local.get $low) (local.get $lowWeights))
                  (i32x4.dot_i16x8_s (local.get $high) (local.get $highWeights)))))
            (local.set $at (i32.add (local.get $at) (i32.const 16)))
            (br_if $vectors (i32.lt_u (local.get $at) (local.get $runEnd))))

          ;; Each later vector moves a byte sixteen positions further from the end.
          (local.set $weighted (i32x4.add (local.get $weighted) (i32x4.shl (local.get $earlierSums) (i32.const 4))))
          (local.set $b (i32.add (local.get $b) (i32.mul (local.get $a) (local.get $runBytes))))
          (local.set $b (i32.rem_u (i32.add (local.get $b) (call $total (local.get $weighted))) (i32.const 65521)))
          (local.set $a (i32.rem_u (i32.add (local.get $a) (call $total (local.get $sums))) (i32.const 65521)))
          (br $runs))))

    (loop $rest
      (if (i32.lt_u (local.get $at) (local.get $end))
        (then
          (local.set $a (i32.add (local.get $a) (i32.load8_u (local.get $at))))
          (local.set $b (i32.add (local.get $b) (local.get $a)))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))
          (br $rest))))

    (i32.or
      (i32.shl (i32.rem_u (local.get $b) (i32.const 65521)) (i32.const 16))
      (i32.rem_u (local.get $a) (i32.const 65521))))

  ;; What four bytes add to a CRC. $tables is the address of the table for the last of them.
  (func $lookUp (param $word i32) (param $tables i32) (result i32)
    (i32.xor
      (i32.xor
        (i32.load offset=3072 (i32.add (local.get $tables) (i32.shl (i32.and (local.get $word) (i32.const 0xff)) (i32.const 2))))
        (i32.load offset=2048 (i32.add (local.get $tables) (i32.and (i32.shr_u (local.get $word) (i32.const 6)) (i32.const 0x3fc)))))
      (i32.xor
        (i32.load offset=1024 (i32.add (local.get $tables) (i32.and (i32.shr_u (local.get $word) (i32.const 14)) (i32.const 0x3fc))))
        (i32.load (i32.add (local.get $tables) (i32.shl (i32.shr_u (local.get $word) (i32.const 24)) (i32.const 2)))))))

  ;; The sum of the four earlier vectors of the quotient that are added to the vector at $base + 304.
  (func $carried (param $base i32) (result v128)
    (v128.xor
      (v128.xor (v128.load offset=4 (local.get $base)) (v128.load offset=93 (local.get $base)))
      (v128.xor (v128.load offset=121 (local.get $base)) (v128.load offset=159 (local.get $base)))))

  ;; Continues a CRC-32 (IEEE 802.3) over the bytes from $at to $end, of which there are at least 16.
  ;;
  ;; x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the CRC's polynomial, and so is its eighth power, whose terms are whole bytes apart.
  ;; Dividing by that leaves the CRC unchanged, and takes four XORs per vector (Russell, "Chorba", 2024): each byte of the quotient is
  ;; added to the bytes 145, 183, 211 and 300 positions later. Only the remainder, the last 304 to 319 bytes, goes through the tables.
  (func (export "crc32") (param $seed i32) (param $at i32) (param $end i32) (result i32)
    (local $crc i32) (local $base i32) (local $quotientEnd i32)
    (i32.store (local.get $at) (i32.xor (i32.load (local.get $at)) (i32.xor (local.get $seed) (i32.const -1))))
    (local.set $quotientEnd
      (i32.add (local.get $at) (i32.and (i32.sub (i32.sub (local.get $end) (local.get $at)) (i32.const 304)) (i32.const -16))))

    (if (i32.gt_s (local.get $quotientEnd) (local.get $at))
      (then
        ;; Nothing is carried from before the first byte.
        (local.set $base (i32.sub (local.get $at) (i32.const 304)))
        (loop $clear
          (v128.store (local.get $base) (v128.const i64x2 0 0))
          (local.set $base (i32.add (local.get $base) (i32.const 16)))
          (br_if $clear (i32.lt_u (local.get $base) (local.get $at))))

        (local.set $base (i32.sub (local.get $at) (i32.const 304)))
        (local.set $at (i32.sub (local.get $quotientEnd) (i32.const 304)))
        (loop $quotient
          (v128.store offset=304 (local.get $base) (v128.xor (v128.load offset=304 (local.get $base)) (call $carried (local.get $base))))
          (local.set $base (i32.add (local.get $base) (i32.const 16)))
          (br_if $quotient (i32.lt_u (local.get $base) (local.get $at))))

        ;; The remainder carries nothing, so it moves to bytes that have been read, and leaves zeros in its place.
        (loop $remainder
          (v128.store (local.get $base) (v128.xor (v128.load offset=304 (local.get $base)) (call $carried (local.get $base))))
          (v128.store offset=304 (local.get $base) (v128.const i64x2 0 0))
          (local.set $base (i32.add (local.get $base) (i32.const 16)))
          (br_if $remainder (i32.lt_u (local.get $base) (local.get $quotientEnd))))
        (v128.store (local.get $base) (v128.load offset=304 (local.get $base)))
        (local.set $end (i32.sub (local.get $end) (i32.const 304)))))

    (loop $vectors
      (local.set $crc
        (i32.xor
          (i32.xor
            (i32.xor (call $lookUp (i32.load offset=12 (local.get $at)) (i32.const 0)) (call $lookUp (i32.load offset=8 (local.get $at)) (i32.const 4096)))
            (call $lookUp (i32.load offset=4 (local.get $at)) (i32.const 8192)))
          (call $lookUp (i32.xor (local.get $crc) (i32.load (local.get $at))) (i32.const 12288))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $vectors (i32.le_u (i32.add (local.get $at) (i32.const 16)) (local.get $end))))

    (loop $rest
      (if (i32.lt_u (local.get $at) (local.get $end))
        (then
          (local.set $crc
            (i32.xor
              (i32.load (i32.shl (i32.and (i32.xor (local.get $crc) (i32.load8_u (local.get $at))) (i32.const 0xff)) (i32.const 2)))
              (i32.shr_u (local.get $crc) (i32.const 8))))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))
          (br $rest))))

    (i32.xor (local.get $crc) (i32.const -1))))
