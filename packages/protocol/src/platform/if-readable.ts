/** For optional input, such as a file that may be missing or damaged. Undefined if reading it throws. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
