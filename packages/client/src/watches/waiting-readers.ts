/** The reads that wait for the next item of an async iterator, and how the iterator has ended. */
type Read<T> = IteratorResult<T, undefined>

export class WaitingReaders<T> {
  readonly #readers: { resolve(read: Read<T>): void; reject(error: unknown): void }[] = []
  #end: { readonly error: unknown } | undefined

  get hasEnded(): boolean {
    return this.#end !== undefined
  }

  /** @returns whether a reader was waiting, and took the item */
  offer(value: T): boolean {
    const reader = this.#readers.shift()
    reader?.resolve({ done: false, value })
    return reader !== undefined
  }

  wait(): Promise<Read<T>> {
    return new Promise((resolve, reject) => {
      this.#readers.push({ resolve, reject })
      if (this.#end !== undefined) this.end(this.#end.error)
    })
  }

  /** The error is thrown once. Later reads only see the end. */
  end(error: unknown): void {
    this.#end = { error }
    for (const reader of this.#readers.splice(0)) {
      if (this.#end.error === undefined) reader.resolve({ done: true, value: undefined })
      else reader.reject(error)
      this.#end = { error: undefined }
    }
  }
}
