/** Assembles the WebAssembly routines for Adler-32 and CRC-32. The result is committed, because tests run the sources without a build. */
import loadWabt from 'wabt'
import { readText } from './repository.ts'

const wabt = await loadWabt()
const source = 'packages/protocol/src/platform/vector-checksums.wat'

export function renderVectorChecksums(): string {
  const { buffer } = wabt.parseWat(source, readText(source)).toBinary({})
  return `const assembled =\n  '${Buffer.from(buffer).toString('base64')}'`
}
