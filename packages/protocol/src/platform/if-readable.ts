/** For optional input, such as a file that may be missing or damaged. Undefined if reading it throws. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** Undefined if `run` throws an error with one of these codes, such as ENOENT. */
export function unlessCode<Result>(run: () => Result, ...codes: string[]): Result | undefined {
  try {
    return run()
  } catch (error) {
    if (codes.includes((error as { readonly code: string }).code)) return undefined
    throw error
  }
}

/** Undefined if `run` throws an error of this class. */
export function unlessThrown<Result>(
  run: () => Result,
  expected: new (...args: never[]) => Error,
): Result | undefined {
  try {
    return run()
  } catch (error) {
    if (error instanceof expected) return undefined
    throw error
  }
}
