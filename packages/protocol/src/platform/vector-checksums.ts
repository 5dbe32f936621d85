/** Runs the routines of vector-checksums.wat, which can read only their own memory. */
import { toUint8Array } from 'js-base64'
import { ifReadable } from './if-readable.ts'
import { buildCrcTables } from './short-crc32.ts'

/** Continues a checksum over a span of the routines' memory. */
type Routine = (seed: number, start: number, end: number) => number

interface Exports {
  readonly adler32: Routine
  readonly crc32: Routine
  readonly memory: { readonly buffer: ArrayBuffer }
}

/** Only the browser's types declare WebAssembly. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => { readonly exports: Exports }
}

// generated: assembled routines

const assembled =
  'AGFzbQEAAAABGARgAXsBf2ADf39/AX9gAn9/AX9gAX8BewMGBQABAgMBBQQBAQEBBxwDBm1lbW9yeQIAB2FkbGVyMzIAAQVjcmMzMgAECpcGBRkAIAD9GwAgAP0bAWogAP0bAiAA/RsDamoLtQICBH8IeyAAQf//A3EhAyAAQRB2IQRBgIAB/QAEACEHQZCAAf0ABAAhCEGggAH9AAQAIQkDQCACIAFrQXBxIQUgBUGAIEsEQEGAICEFCyAFBEAgASAFaiEG/QwAAAAAAAAAAAAAAAAAAAAAIg4iDSEMA0AgAf0CAwAhCiAB/QIDCCELIA0gDP2uASENIAwgCiAL/Y4BIAf9ugH9rgEhDCAOIAogCP26ASALIAn9ugH9rgH9rgEhDiABQRBqIQEgASAGSQ0ACyAOIA1BBP2rAf2uASEOIAQgAyAFbGohBCAEIA4QAGpB8f8DcCEEIAMgDBAAakHx/wNwIQMMAQsLA0AgASACSQRAIAMgAS0AAGohAyAEIANqIQQgAUEBaiEBDAELCyAEQfH/A3BBEHQgA0Hx/wNwcgtDACABIABB/wFxQQJ0aigCgBggASAAQQZ2QfwHcWooAoAQcyABIABBDnZB/AdxaigCgAggASAAQRh2QQJ0aigCAHNzCyEAIAD9AAQEIAD9AARd/VEgAP0ABHkgAP0ABJ8B/VH9UQvdAgEDfyABIAEoAgAgAEF/c3M2AgAgASACIAFrQbACa0FwcWohBSAFIAFKBEAgAUGwAmshBANAIAT9DAAAAAAAAAAAAAAAAAAAAAD9CwQAIARBEGohBCAEIAFJDQALIAFBsAJrIQQgBUGwAmshAQNAIAQgBP0ABLACIAQQA/1R/QsEsAIgBEEQaiEEIAQgAUkNAAsDQCAEIAT9AASwAiAEEAP9Uf0LBAAgBP0MAAAAAAAAAAAAAAAAAAAAAP0LBLACIARBEGohBCAEIAVJDQALIAQgBP0ABLAC/QsEACACQbACayECCwNAIAEoAgxBABACIAEoAghBgCAQAnMgASgCBEGAwAAQAnMgAyABKAIAc0GA4AAQAnMhAyABQRBqIQEgAUEQaiACTQ0ACwNAIAEgAkkEQCADIAEtAABzQf8BcUECdCgCACADQQh2cyEDIAFBAWohAQwBCwsgA0F/cwsLOAEAQYCAAQswAQABAAEAAQABAAEAAQABABAADwAOAA0ADAALAAoACQAIAAcABgAFAAQAAwACAAEA'

// end of the generated part

/** Where the bytes to checksum are copied to. */
const blockAt = 17_408
/** A block stays in the processor's first cache. */
const blockBytes = 16_384
/** Copying this many more bytes on each side, such as the rest of a transaction, is faster than making a view without them. */
const extraBytesMax = 256

class VectorChecksums {
  readonly adler32: Routine
  readonly crc32: Routine
  readonly #memory: Uint8Array

  constructor() {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(toUint8Array(assembled)))
    this.adler32 = exports.adler32
    this.crc32 = exports.crc32
    this.#memory = new Uint8Array(exports.memory.buffer)
    const tables = new DataView(exports.memory.buffer)
    buildCrcTables(16).forEach((entry, index) => tables.setInt32(4 * index, entry, true))
  }

  /** Continues the routine's checksum over `bytes[start, end)`, which are at least 16. */
  run(routine: Routine, seed: number, bytes: Uint8Array, start: number, end: number): number {
    let sum = seed | 0
    let at = start
    // The last block takes a few more bytes, so that it is never too short.
    for (; end - at > blockBytes + extraBytesMax; at += blockBytes) {
      this.#memory.set(bytes.subarray(at, at + blockBytes), blockAt)
      sum = routine(sum, blockAt, blockAt + blockBytes)
    }
    const isWholeCopied = at <= extraBytesMax && bytes.length - end <= extraBytesMax
    if (isWholeCopied) this.#memory.set(bytes, blockAt - at)
    else this.#memory.set(bytes.subarray(at, end), blockAt)
    return routine(sum, blockAt, blockAt + end - at) >>> 0
  }
}

let loaded: VectorChecksums | null | undefined

/** Compiles the routines on the first call. Returns null without WebAssembly (`--jitless`), or with too little address space (`ulimit -v`). */
export function vectorChecksums(): VectorChecksums | null {
  if (loaded === undefined) loaded = ifReadable(() => new VectorChecksums()) ?? null
  return loaded
}
