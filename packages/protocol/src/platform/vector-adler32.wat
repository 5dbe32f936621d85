;; Adler-32 (RFC 1950, section 8.2), sixteen bytes at a time. `npm run generate` assembles this file into vector-adler32.ts.
;;
;; A block adds its bytes to `a`. To `b` it adds the old `a` once per byte, and each byte multiplied by its distance from the block's end.
(module
  (memory (export "memory") 1 1)

  ;; Three vectors of 16-bit factors, after the block. As constants in the code they would be rebuilt in every iteration.
  (data (i32.const 4096)
    "\01\00\01\00\01\00\01\00\01\00\01\00\01\00\01\00"
    "\10\00\0f\00\0e\00\0d\00\0c\00\0b\00\0a\00\09\00"
    "\08\00\07\00\06\00\05\00\04\00\03\00\02\00\01\00")

  (func $total (param $lanes v128) (result i32)
    (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $lanes)) (i32x4.extract_lane 1 (local.get $lanes)))
      (i32.add (i32x4.extract_lane 2 (local.get $lanes)) (i32x4.extract_lane 3 (local.get $lanes)))))

  ;; Continues $seed over the first $length bytes of the memory: 16 to 4096, so that no sum overflows.
  (func (export "adler32") (param $seed i32) (param $length i32) (result i32)
    (local $a i32) (local $b i32) (local $at i32) (local $vectorsEnd i32)
    (local $ones v128) (local $lowWeights v128) (local $highWeights v128)
    (local $low v128) (local $high v128) (local $sums v128) (local $earlierSums v128) (local $weighted v128)
    (local.set $a (i32.and (local.get $seed) (i32.const 0xffff)))
    (local.set $b (i32.shr_u (local.get $seed) (i32.const 16)))
    (local.set $vectorsEnd (i32.and (local.get $length) (i32.const -16)))
    (local.set $ones (v128.load (i32.const 4096)))
    (local.set $lowWeights (v128.load (i32.const 4112)))
    (local.set $highWeights (v128.load (i32.const 4128)))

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
      (br_if $vectors (i32.lt_u (local.get $at) (local.get $vectorsEnd))))

    ;; Each later vector moves a byte sixteen positions further from the end.
    (local.set $weighted (i32x4.add (local.get $weighted) (i32x4.shl (local.get $earlierSums) (i32.const 4))))
    (local.set $b (i32.add (local.get $b) (i32.mul (local.get $a) (local.get $vectorsEnd))))
    (local.set $b (i32.add (local.get $b) (call $total (local.get $weighted))))
    (local.set $a (i32.add (local.get $a) (call $total (local.get $sums))))

    (loop $rest
      (if (i32.lt_u (local.get $at) (local.get $length))
        (then
          (local.set $a (i32.add (local.get $a) (i32.load8_u (local.get $at))))
          (local.set $b (i32.add (local.get $b) (local.get $a)))
          (local.set $at (i32.add (local.get $at) (i32.const 1)))
          (br $rest))))

    (i32.or
      (i32.shl (i32.rem_u (local.get $b) (i32.const 65521)) (i32.const 16))
      (i32.rem_u (local.get $a) (i32.const 65521)))))
