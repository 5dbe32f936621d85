/** Runs spin's exhaustive search of a model. It needs `spin` and `gcc`, and leaves no files behind. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const memoryMegabytesMax = 2_048
const depthMax = 1_000_000

/**
 * @param path the model's absolute path
 * @param symbol a preprocessor symbol to define
 * @returns the verifier's report
 */
export async function verify(path: string, symbol?: string): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'quorate-model-'))
  const run = async (program: string, ...args: string[]): Promise<string> => {
    try {
      return (await promisify(execFile)(program, args, { cwd, maxBuffer: 2 ** 26 })).stdout
    } catch (cause) {
      const remedy = 'Check that spin and gcc are installed, and that the model compiles.'
      throw new Error(`${program} failed for ${path}. ${remedy}`, { cause })
    }
  }
  try {
    await run('spin', ...(symbol === undefined ? [] : [`-D${symbol}`]), '-a', path)
    // A search that ends at a counterexample is too short to repay the optimiser.
    const flags = [symbol === undefined ? '-O1' : '-O0', `-DMEMLIM=${memoryMegabytesMax}`]
    await run('gcc', ...flags, '-w', '-DSAFETY', '-o', 'pan', 'pan.c')
    return await run('./pan', `-m${depthMax}`, '-w22')
  } finally {
    await rm(cwd, { recursive: true })
  }
}
