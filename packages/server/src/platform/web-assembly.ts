/**
 * The subset of WebAssembly's binary format (core specification 2.0, chapter 5) that the checksums need. WebAssembly is the only way to
 * use SIMD instructions without a compiler or a binary for each platform.
 *
 * Instructions are nested as in the folded text format: an instruction's operands are its arguments, and are emitted first.
 */
export type Code = readonly number[]
type Instruction = (...operands: Code[]) => Code
type Load = (address: Code, offset?: number) => Code
type Store = (address: Code, value: Code, offset?: number) => Code

function load(...bytes: number[]): Load {
  return (address, offset = 0) => [...address, ...bytes, 0, ...number(offset)]
}

function store(...bytes: number[]): Store {
  return (address, value, offset) => load(...bytes)([...address, ...value], offset)
}

function instruction(...bytes: number[]): Instruction {
  return (...operands) => [...operands.flat(), ...bytes]
}

/** Encodes a non-negative number as LEB128 that is valid as both signed and unsigned. */
function number(value: number): Code {
  return value < 64 ? [value] : [0x80 | (value & 0x7f), ...number(value >>> 7)]
}

export const ValueType = { i32: 0x7f, v128: 0x7b } as const

export const get = (local: number): Code => [0x20, local]
export const set = (local: number, value: Code): Code => [...value, 0x21, local]
export const doWhile = (body: readonly Code[], condition: Code): Code =>
  [[0x03, 0x40], ...body, condition, [0x0d, 0, 0x0b]].flat()

export const i32 = (value: number): Code => [0x41, ...number(value)]
export const i32Add: Instruction = instruction(0x6a)
export const i32Subtract: Instruction = instruction(0x6b)
export const i32And: Instruction = instruction(0x71)
export const i32Xor: Instruction = instruction(0x73)
export const i32ShiftLeft: Instruction = instruction(0x74)
export const i32ShiftRight: Instruction = instruction(0x76)
export const i32IsLess: Instruction = instruction(0x49)
export const i32Load: Load = load(0x28)
export const i32LoadByte: Load = load(0x2d)
export const i32Store: Store = store(0x36)

export const v128Load: Load = load(0xfd, 0x00)
export const v128Store: Store = store(0xfd, 0x0b)
export const v128Xor: Instruction = instruction(0xfd, 0x51)
export const i16x8OfLowBytes: Instruction = instruction(0xfd, 0x89, 0x01)
export const i16x8OfHighBytes: Instruction = instruction(0xfd, 0x8a, 0x01)
export const i16x8Add: Instruction = instruction(0xfd, 0x8e, 0x01)
export const i32x4ShiftLeft: Instruction = instruction(0xfd, 0xab, 0x01)
export const i32x4Add: Instruction = instruction(0xfd, 0xae, 0x01)
/** Multiplies two i16x8 vectors, and adds adjacent pairs of products. */
export const i32x4Dot: Instruction = instruction(0xfd, 0xba, 0x01)

export interface Routine {
  /** 64 KiB. */
  readonly memory: ArrayBuffer
  readonly run: (argument: number) => void
}

/** Node's type declarations omit WebAssembly, which is declared only in the browser's. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => {
    exports: { run: Routine['run']; memory: { buffer: ArrayBuffer } }
  }
}

/**
 * Compiles a function with its own memory and one i32 parameter, which is local 0.
 *
 * @param locals the {@link ValueType} of each further local; locals start as zero
 * @throws Error if there is no WebAssembly (`--jitless`), no vector instructions, or too little address space (`ulimit -v`)
 */
export function compile(locals: readonly number[], body: readonly Code[]): Routine {
  const code = [...list(locals.map((type) => [1, type])), ...body.flat(), 0x0b]
  const bytes = [
    [...Buffer.from('\0asm'), 1, 0, 0, 0],
    // Type 0 takes an i32 and returns nothing. Function 0 has this type.
    section('types', [0x60, ...sized([ValueType.i32]), ...sized([])]),
    section('functions', [0]),
    // The memory has a maximum. Its minimum and maximum are both one page.
    section('memories', [1, 1, 1]),
    // Each export's name is followed by its kind and index.
    section('exports', [...name('run'), 0, 0], [...name('memory'), 2, 0]),
    section('code', sized(code)),
  ].flat()
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(bytes)))
  return { memory: exports.memory.buffer, run: exports.run }
}

const sectionIds = { types: 1, functions: 3, memories: 5, exports: 7, code: 10 }
const sized = (bytes: Code): Code => [...number(bytes.length), ...bytes]
const list = (items: readonly Code[]): Code => [...number(items.length), ...items.flat()]
const name = (text: string): Code => sized([...Buffer.from(text)])
const section = (kind: keyof typeof sectionIds, ...items: Code[]): Code => [
  sectionIds[kind],
  ...sized(list(items)),
]
