/** A server on RocksDB whose cache holds a few nodes, which is less than `quorate.storage.cacheMb` can express. */
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { ServerLog } from '@quorate/server/logging/server-log'

const { config } = resolveConfig({
  file: readConfigFile(process.argv[2]!),
  environment: process.env,
})
await startServer({
  config: { ...config, storage: { mode: 'rocksdb', cacheBytes: 2_048 } },
  log: new ServerLog(config.logLevel),
})
