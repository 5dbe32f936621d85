import { treeError } from './tree/tree-error.ts'

type Runner = <T>(job: () => Promise<T>, address?: string) => Promise<T>

/** Returns a function that runs up to `max` jobs at once, and `perAddressMax` for one address. It refuses further ones. */
export function limited(max: number, jobs: string, perAddressMax = max): Runner {
  let count = 0
  const countByAddress = new Map<string, number>()
  return async (job, address = '') => {
    const own = countByAddress.get(address) ?? 0
    if (count >= max) throw busy(`${max} ${jobs}`)
    if (own >= perAddressMax) throw busy(`${own} ${jobs} for ${address}`)
    count++
    countByAddress.set(address, own + 1)
    try {
      return await job()
    } finally {
      count--
      const left = countByAddress.get(address)! - 1
      if (left === 0) countByAddress.delete(address)
      else countByAddress.set(address, left)
    }
  }
}

function busy(running: string): Error {
  return treeError('BUSY', `This server is running ${running}. Retry later.`)
}
