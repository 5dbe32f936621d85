/** The entry point of the thread of a `ConfigReader`. */
import { parentPort, workerData } from 'node:worker_threads'
import { ConfigError } from '../problems/config-problem.ts'
import { resolveState } from '../server-config.ts'
import { readConfigFile, readFileBytes, readTextFile } from '../sources/config-text.ts'
import type { ReaderAnswer, ReaderSources } from './config-reader.ts'

function read({ configFile, ...sources }: ReaderSources, secretPaths: string[]): ReaderAnswer {
  try {
    // This refuses a pipe, which the start has emptied.
    if (configFile !== undefined) readTextFile(configFile)
    const file = configFile === undefined ? undefined : readConfigFile(configFile)
    const { state, config } = resolveState({ ...sources, file })
    const bytesByPath = new Map(secretPaths.map((path) => [path, readFileBytes(path)]))
    return { ...state, bytesByPath, jaasProperties: config.jaas?.properties }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return { code: error.code, message: error.message }
  }
}

parentPort!.postMessage(read(...(workerData as Parameters<typeof read>)), [])
