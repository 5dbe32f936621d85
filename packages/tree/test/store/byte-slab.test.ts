import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ByteSlab } from '../../src/store/byte-slab.ts'
import { viewOf } from '../../src/store/writer-view.ts'

const page = 65_536
const chunk = 64 * page

interface Block {
  readonly ref: number
  readonly length: number
  readonly mark: number
}

function take(slab: ByteSlab, length: number, mark: number): Block {
  const ref = slab.allocate(length)
  if (length > 0) slab.chunkOf(ref).fill(mark, slab.offsetOf(ref), slab.offsetOf(ref) + length)
  return { ref, length, mark }
}

function isIntact(slab: ByteSlab, { ref, length, mark }: Block): boolean {
  if (length === 0) return ref === 0
  const at = slab.offsetOf(ref)
  const bytes = slab.chunkOf(ref).subarray(at, at + length)
  return bytes.length === length && bytes.every((byte) => byte === mark)
}

const anyLength = fc.oneof(
  { weight: 12, arbitrary: fc.nat(300) },
  { weight: 6, arbitrary: fc.nat(page / 2 + 40) },
  { weight: 2, arbitrary: fc.nat(6 * page) },
  { weight: 1, arbitrary: fc.constantFrom(16, 32_768, 32_769, page, page + 1, chunk) },
)
/** A length to allocate, or the number of a block to free. */
const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ length: anyLength }) },
  { weight: 2, arbitrary: fc.record({ victim: fc.nat() }) },
) as fc.Arbitrary<{ readonly length?: number; readonly victim?: number }>

test('blocks never overlap, keep their bytes, and leave nothing behind', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const slab = new ByteSlab()
      const blocks: Block[] = []
      steps.forEach(({ length: wanted, victim }, i) => {
        if (wanted !== undefined) blocks.push(take(slab, wanted, (i % 255) + 1))
        else if (blocks.length > 0) {
          const [block] = blocks.splice((victim ?? 0) % blocks.length, 1)
          assert.ok(isIntact(slab, block), `block ${block.ref} of ${block.length} bytes`)
          slab.free(block.ref, block.length)
        }
      })
      for (const block of blocks) {
        assert.ok(isIntact(slab, block), `block ${block.ref} of ${block.length} bytes`)
        slab.free(block.ref, block.length)
      }
      assert.equal(slab.usedBytes, 0)
    }),
    { numRuns: 60 },
  )
})

test('no block has the ref 0, which means none', () => {
  for (const length of [1, 16, 17, 40_000, chunk - page, chunk, chunk + 1]) {
    const slab = new ByteSlab()
    assert.notEqual(slab.allocate(length), 0, String(length))
  }
  assert.equal(new ByteSlab().allocate(0), 0)
})

test('what is freed is used again, for blocks of any size', () => {
  const slab = new ByteSlab()
  for (const length of [10, 100, 1_000, 30_000, 100_000, 2_000_000, 10]) {
    const blocks = Array.from({ length: Math.ceil(3_000_000 / length) }, () =>
      take(slab, length, 7),
    )
    for (const block of blocks) slab.free(block.ref, block.length)
    assert.equal(slab.usedBytes, 0)
  }
  assert.ok(slab.reservedBytes <= 3 * chunk, `${slab.reservedBytes} bytes are reserved`)
})

test('the rounding of small blocks costs no more than a quarter, or 16 bytes', () => {
  const slab = new ByteSlab()
  for (let length = 1; length <= page / 2; length += 7) {
    const ref = slab.allocate(length)
    const waste = slab.usedBytes - length
    slab.free(ref, length)
    assert.ok(waste < 16 || waste <= length / 4, `${waste} bytes for ${length}`)
  }
})

test('a block larger than a chunk goes back to the platform when it is freed', () => {
  const slab = new ByteSlab()
  const small = take(slab, 100, 1)
  const before = slab.reservedBytes
  const huge = take(slab, 3 * chunk + 5, 2)
  const after = take(slab, chunk + 1, 3)
  assert.ok(isIntact(slab, small) && isIntact(slab, huge) && isIntact(slab, after))
  slab.free(huge.ref, huge.length)
  slab.free(after.ref, after.length)
  assert.equal(slab.reservedBytes, before)
  // Its number is used again, for pages this time.
  const many = Array.from({ length: 100 }, (_, i) => take(slab, 100_000, i + 1))
  assert.ok(many.every((block) => isIntact(slab, block)))
  assert.ok(isIntact(slab, small))
})

test('a small tree takes less than a chunk', () => {
  const slab = new ByteSlab()
  const blocks = Array.from({ length: 100 }, (_, i) => take(slab, 500, i + 1))
  assert.ok(slab.reservedBytes < chunk / 8, `${slab.reservedBytes} bytes are reserved`)
  assert.ok(blocks.every((block) => isIntact(slab, block)))
})

test('a tree with values of many sizes takes no more than a small multiple of them', () => {
  const slab = new ByteSlab()
  const blocks = Array.from({ length: 20 }, (_, i) => take(slab, 20 * (i + 1), i + 1))
  assert.ok(slab.reservedBytes < chunk / 2, `${slab.reservedBytes} bytes are reserved`)
  assert.ok(blocks.every((block) => isIntact(slab, block)))
})

test('a slab without free addresses refuses a block, and keeps those it has', () => {
  const slab = new ByteSlab(2)
  const blocks = [take(slab, 100, 1), take(slab, 2 * chunk, 2)]
  const { usedBytes } = slab
  for (const length of [chunk / 2, 2 * chunk])
    assert.throws(() => slab.allocate(length), { code: 'TREE_TOO_LARGE', message: /rocksdb/ })
  assert.equal(slab.usedBytes, usedBytes)
  slab.free(blocks.pop()!.ref, 2 * chunk)
  blocks.push(take(slab, chunk / 2, 3))
  assert.ok(blocks.every((block) => isIntact(slab, block)))
})

test('compaction drops sparse chunks and keeps every block, while blocks come and go', () => {
  const lengths = fc.array(fc.integer({ min: 2_000, max: 2 * page }), { minLength: 3 })
  fc.assert(
    fc.property(lengths, fc.integer({ min: 20, max: 200 }), (sizes, stride) => {
      const slab = new ByteSlab()
      const blocks = new Set<Block>()
      const add = (i: number): unknown => blocks.add(take(slab, sizes[i % sizes.length], i % 200))
      const unwanted: [ref: number, length: number][] = []
      for (let i = 0; slab.usedBytes < 8 * chunk; i++) {
        const length = sizes[i % sizes.length]
        if (i % stride === 0) add(i)
        else unwanted.push([slab.allocate(length), length])
      }
      for (const block of unwanted) slab.free(...block)
      function* evacuate(): Generator<undefined> {
        for (const [i, block] of [...blocks].entries()) {
          if (!slab.mustMove(block.ref)) continue
          blocks.delete(block)
          if (i % 3 === 0) slab.free(block.ref, block.length)
          else blocks.add({ ...block, ref: slab.move(block.ref, block.length) })
          yield
          add(i)
        }
      }
      for (const array of slab.compact(evacuate()))
        if (array) new Uint8Array(array.buffer).fill(255)
      assert.ok(slab.reservedBytes < 3 * chunk, `${slab.reservedBytes} bytes are reserved`)
      while (slab.usedBytes < 4 * chunk) take(slab, sizes[0], 255)
      for (const block of blocks) assert.ok(isIntact(slab, block))
    }),
    { numRuns: 2 },
  )
})

test('a part of a block is copied exactly, and the bytes around its target stay', () => {
  fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 1, maxLength: 400, size: 'max' }),
      fc.nat(),
      (content, cut) => {
        const slab = new ByteSlab()
        const ref = slab.allocate(content.length)
        slab.chunkOf(ref).set(content, slab.offsetOf(ref))
        const skipped = cut % content.length
        const length = content.length - skipped
        const bytes = new Uint8Array(length + 6).fill(0xff)
        const expected = bytes.slice()
        expected.set(content.subarray(skipped), 3)
        slab.copy(ref, skipped, length, { bytes, view: viewOf(bytes) }, 3)
        assert.deepEqual(bytes, expected)
      },
    ),
  )
})
