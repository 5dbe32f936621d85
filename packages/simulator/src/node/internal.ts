/** For the repository's own scripts. Nothing here is covered by the compatibility promise. */
export { createPool, type RunPool } from './worker-pool.ts'
