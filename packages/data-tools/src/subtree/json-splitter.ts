/**
 * Splits a JSON document of the form `{…, "nodes": [{…}, {…}]}` into the objects of its list, so that a file of any size and layout can be
 * parsed piece by piece. It tracks only strings and nesting; `JSON.parse` checks each piece, and the frame that remains.
 */
export interface JsonPiece {
  readonly text: string
  /** The line on which it starts. */
  readonly line: number
}

const frameLengthMax = 1_048_576
const pieceLengthMax = 256 * 1_048_576
/** An export has five levels. The rest lets a later format be refused for its version. */
const depthMax = 32
/** Enough for an ACL of 1 MB. `JSON.parse` takes memory for each value, however short it is. */
const pieceValueCountMax = 250_000
/** The characters of a string that need no attention. */
const plainText = /[^"\\\n]*/y

export class JsonSplitter {
  /** The number of runs of consecutive list objects that were extracted from the document. */
  runCount = 0
  #frame = ''
  /** The text since the last piece began or ended. */
  #text = ''
  #depth = 0
  #line = 1
  #pieceLine: number | undefined
  /** The lists, objects and commas in the current piece. */
  #pieceValueCount = 0
  #isInString = false
  #isEscaped = false;

  /** @throws Error if a piece or the frame is too long, or too deeply nested */
  *push(chunk: string): Generator<JsonPiece> {
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      if (this.#isInString && !this.#isEscaped) {
        plainText.lastIndex = at
        plainText.test(chunk)
        at = plainText.lastIndex
      }
      const character = chunk[at]
      if (character === '\n') this.#line++
      if (this.#isEscaped) this.#isEscaped = false
      else if (character === '"') this.#isInString = !this.#isInString
      else if (this.#isInString) this.#isEscaped = character === '\\'
      else if (character === ',') this.#countValue()
      else if (character === '{' || character === '[') {
        this.#countValue()
        if (++this.#depth > depthMax)
          throw new Error(`line ${this.#line} is nested more than ${depthMax} levels deep`)
        if (this.#depth !== 3 || character === '[') continue
        this.#beginPiece(this.#text + chunk.slice(start, at))
        start = at
      } else if (character === '}' || character === ']') {
        if (--this.#depth !== 2 || this.#pieceLine === undefined) continue
        yield { text: this.#text + chunk.slice(start, at + 1), line: this.#pieceLine }
        this.#text = ''
        this.#pieceLine = undefined
        start = at + 1
      }
    }
    this.#text += chunk.slice(start)
    this.#checkLength()
  }

  /** The document with `{}` in place of each run of objects. @throws Error if the input ends early */
  end(): string {
    if (this.#depth > 0)
      throw new Error(`it ends on line ${this.#line}, before the JSON is complete`)
    return this.#frame + this.#text
  }

  #beginPiece(gap: string): void {
    if (this.runCount === 0 || !/^[ \t\r\n]*,[ \t\r\n]*$/.test(gap)) {
      this.#frame += `${gap}{}`
      this.runCount++
    }
    this.#text = ''
    this.#pieceLine = this.#line
    this.#pieceValueCount = 0
  }

  #countValue(): void {
    if (this.#pieceLine === undefined || ++this.#pieceValueCount <= pieceValueCountMax) return
    throw new Error(
      `the node on line ${this.#pieceLine} has more than ${pieceValueCountMax} JSON values`,
    )
  }

  #checkLength(): void {
    const isInPiece = this.#pieceLine !== undefined
    if (isInPiece && this.#text.length > pieceLengthMax)
      throw new Error(`the node on line ${this.#pieceLine} is longer than 256 MiB`)
    if (this.#frame.length + (isInPiece ? 0 : this.#text.length) > frameLengthMax)
      throw new Error('it has more than 1 MiB of text outside the list of nodes')
  }
}
