/** A standalone server on a copy of the fixture: the directory of a server in the `rocksdb` mode that was killed. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startAdmin } from '@quorate/admin/start-admin'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { administratorSettings } from '../../../admin/test/admin-fixture.ts'
import { fixturePath } from '../tool-run.ts'

export class StoredServer {
  readonly configFile: string
  readonly dataDir: string

  constructor(root: string) {
    this.configFile = join(root, 'zoo.cfg')
    this.dataDir = join(root, 'data')
    mkdirSync(root)
    cpSync(fixturePath('stored-v1'), this.dataDir, { recursive: true })
    const settings = {
      ...administratorSettings,
      dataDir: this.dataDir,
      clientPort: 0,
      clientPortAddress: '127.0.0.1',
      'admin.serverPort': 0,
      'admin.serverAddress': '127.0.0.1',
      'admin.rateLimiterIntervalInMS': 0,
      preAllocSize: 0,
      extendedTypesEnabled: true,
      'quorate.storage': 'rocksdb',
    }
    writeFileSync(
      this.configFile,
      Object.entries(settings)
        .map(([key, value]) => `${key}=${String(value)}\n`)
        .join(''),
    )
  }

  /** The marker of the fixture's checkpoint. */
  get marker(): string {
    return join(this.dataDir, 'version-2', 'snapshot.1d')
  }

  async running<R>(work: (zk: ZooKeeper, adminUrl: string) => Promise<R>): Promise<R> {
    const { config } = resolveConfig({
      file: { path: this.configFile, text: readFileSync(this.configFile, 'utf8') },
    })
    const log = { write() {} }
    await using stack = new AsyncDisposableStack()
    const server = stack.adopt(await startServer({ config, log }), (each) => each.stop())
    const admin = stack.adopt(await startAdmin({ config, log, server }), (each) => each.stop())
    const zk = stack.use(new ZooKeeper(`127.0.0.1:${server.port}`))
    return await work(zk, admin.url ?? '')
  }
}
