/** JSON in the layout of Apache ZooKeeper's admin server, which scripts search with `grep '"error" : null'`. Integers keep all 64 bits. */

/** A number that is written exactly as given, such as Java's `0.0`. */
export class NumberText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** An object whose keys keep their order. Its entries are produced while it is written. */
export class Entries {
  readonly entries: Iterable<readonly [string, CommandValue]>

  constructor(entries: Iterable<readonly [string, CommandValue]>) {
    this.entries = entries
  }
}

/** A bigint is written as a signed 64-bit number, as Java holds it. A field that is undefined is left out. */
export type CommandValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | NumberText
  | Entries
  | Iterable<CommandValue>
  | CommandFields

export interface CommandFields {
  readonly [name: string]: CommandValue
}

export const commandJsonLengthMax: number = 64 * 1_048_576

/** @returns undefined if the text would exceed `lengthMax` characters */
export function commandJson(
  value: CommandValue,
  lengthMax: number = commandJsonLengthMax,
): string | undefined {
  let text = ''
  for (const piece of jsonPieces(value)) {
    text += piece
    if (text.length > lengthMax) return undefined
  }
  return text
}

export function javaLong(value: bigint): string {
  return String(BigInt.asIntN(64, value))
}

/** The text in short pieces, which are produced as they are taken. */
export function jsonPieces(value: CommandValue, indent = ''): Iterable<string> {
  if (typeof value === 'bigint') return [javaLong(value)]
  if (typeof value !== 'object' || value === null) return [JSON.stringify(value ?? null)]
  if (value instanceof NumberText) return [value.text]
  if (value instanceof Entries) return objectPieces(value.entries, indent)
  if (Symbol.iterator in value) return arrayPieces(value, indent)
  return objectPieces(Object.entries(value), indent)
}

function* arrayPieces(items: Iterable<CommandValue>, indent: string): Iterable<string> {
  let isEmpty = true
  for (const item of items) {
    yield isEmpty ? '[ ' : ', '
    isEmpty = false
    yield* jsonPieces(item, indent)
  }
  yield isEmpty ? '[ ]' : ' ]'
}

function* objectPieces(entries: Entries['entries'], indent: string): Iterable<string> {
  const inner = `${indent}  `
  let isEmpty = true
  for (const [name, value] of entries) {
    if (value === undefined) continue
    yield `${isEmpty ? '{' : ','}\n${inner}${JSON.stringify(name)} : `
    isEmpty = false
    yield* jsonPieces(value, inner)
  }
  yield isEmpty ? '{ }' : `\n${indent}}`
}
