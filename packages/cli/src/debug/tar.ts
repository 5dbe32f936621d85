/** Writes text files in the POSIX ustar format. */
import { posix } from 'node:path'

const blockBytes = 512

/** @param textByPath ASCII paths, with at most 155 characters in the directory and 100 in the name */
export function tar(textByPath: ReadonlyMap<string, string>, time: Date): Buffer {
  const entries = [...textByPath].flatMap(([path, text]) => {
    const content = Buffer.from(text)
    const header = Buffer.alloc(blockBytes)
    const mode = octal(0o600, 8)
    const owner = octal(0, 8)
    const seconds = Math.floor(time.getTime() / 1_000)
    header.write(posix.basename(path), 0)
    header.write(mode + owner + owner + octal(content.length, 12) + octal(seconds, 12), 100)
    // The checksum counts its own field as spaces. The type 0 is a regular file.
    header.write(`${' '.repeat(8)}0`, 148)
    header.write('ustar\u000000', 257)
    header.write(posix.dirname(path), 345)
    const checksum = header.reduce((sum, byte) => sum + byte, 0)
    header.write(octal(checksum, 7), 148)
    return [
      header,
      content,
      Buffer.alloc((blockBytes - (content.length % blockBytes)) % blockBytes),
    ]
  })
  return Buffer.concat([...entries, Buffer.alloc(2 * blockBytes)])
}

function octal(value: number, fieldBytes: number): string {
  return `${value.toString(8).padStart(fieldBytes - 1, '0')}\0`
}
