/**
 * As much of WebAssembly's binary format (core specification 2.0, chapter 5) as one loop over vectors needs. It is the only way to the
 * processor's vector instructions that takes no compiler, and no file for each kind of machine.
 *
 * Instructions are written as the text format folds them: operands first, in the parentheses of what takes them.
 */
export type Code = readonly number[]
type Instruction = (...operands: Code[]) => Code

function instruction(...bytes: number[]): Instruction {
  return (...operands) => [...operands.flat(), ...bytes]
}

/** LEB128 of a number that is not negative, which reads the same as signed and as unsigned. */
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
export const i32IsLess: Instruction = instruction(0x49)

export const v128Load: Instruction = instruction(0xfd, 0x00, 0, 0)
export const v128Store: Instruction = instruction(0xfd, 0x0b, 0, 0)
export const i16x8OfLowBytes: Instruction = instruction(0xfd, 0x89, 0x01)
export const i16x8OfHighBytes: Instruction = instruction(0xfd, 0x8a, 0x01)
export const i16x8Add: Instruction = instruction(0xfd, 0x8e, 0x01)
export const i32x4ShiftLeft: Instruction = instruction(0xfd, 0xab, 0x01)
export const i32x4Add: Instruction = instruction(0xfd, 0xae, 0x01)
/** Multiplies two i16x8, and adds neighbours. */
export const i32x4Dot: Instruction = instruction(0xfd, 0xba, 0x01)

export interface Routine {
  /** 64 KiB. */
  readonly memory: ArrayBuffer
  readonly run: (argument: number) => void
}

/** Node's types leave it to those of browsers. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object
  Instance: new (module: object) => {
    exports: { run: Routine['run']; memory: { buffer: ArrayBuffer } }
  }
}

/**
 * A function of one i32, which is local 0, with a memory of its own.
 * @param locals the {@link ValueType} of each further one; they begin as zero
 * @throws Error where there is no WebAssembly (`--jitless`), no vector instructions, or too little address space (`ulimit -v`)
 */
export function compile(locals: readonly number[], body: readonly Code[]): Routine {
  const code = [...list(locals.map((type) => [1, type])), ...body.flat(), 0x0b]
  const bytes = [
    [...Buffer.from('\0asm'), 1, 0, 0, 0],
    // Type 0 is a function from an i32 to nothing, and function 0 has it.
    section('types', [0x60, ...sized([ValueType.i32]), ...sized([])]),
    section('functions', [0]),
    // With an upper limit, from one page to one.
    section('memories', [1, 1, 1]),
    // Kind and number.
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
