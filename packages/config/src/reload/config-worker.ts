/** The entry point of the thread of a `ConfigReader`. */
import { parentPort, workerData } from 'node:worker_threads'
import { ConfigError } from '../problems/config-problem.ts'
import { resolveState } from '../server-config.ts'
import { readConfigFile, readTextFile } from '../sources/config-text.ts'
import type { ReaderAnswer, ReaderSources } from './config-reader.ts'

function read({ configFile, ...sources }: ReaderSources): ReaderAnswer {
  try {
    // This refuses a pipe, which the start has emptied.
    if (configFile !== undefined) readTextFile(configFile)
    const file = configFile === undefined ? undefined : readConfigFile(configFile)
    return resolveState({ ...sources, file }).state
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return { code: error.code, message: error.message }
  }
}

parentPort!.postMessage(read(workerData as ReaderSources), [])
