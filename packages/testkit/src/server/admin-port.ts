/** The admin server of a test server. Like the client port, it closes with the server and keeps its number across restarts. */
import type { RunningAdmin } from '@quorate/admin/start-admin'
import type { ServerConfig } from '@quorate/config/server-config'
import type { EffectiveSetting } from '@quorate/config/settings/settings'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import type { LogSink } from '@quorate/server/logging/server-log'
import type { Machine } from '@quorate/server/machine'

export class AdminPort {
  #running: RunningAdmin | undefined

  get url(): string | undefined {
    return this.#running?.url
  }

  /** Starts a server, and its admin server if that is enabled. */
  async startServer(options: {
    readonly config: ServerConfig
    readonly settings: readonly EffectiveSetting[]
    readonly log: LogSink
    readonly machine: Machine
  }): Promise<RunningServer> {
    const { config, settings, log } = options
    if (config.admin === undefined) return await startServer(options)
    const { startAdmin } = await import('@quorate/admin/start-admin')
    const admin = { ...config.admin, port: this.#running?.port ?? config.admin.port }
    this.#running = await startAdmin({ config: { ...config, admin }, settings, log })
    try {
      const bound = { ...config.admin, boundPort: this.#running.port }
      const server = await startServer({ ...options, config: { ...config, admin: bound } })
      this.#running.attach(server)
      return server
    } catch (error) {
      await this.close()
      throw error
    }
  }

  async close(): Promise<void> {
    await this.#running?.stop()
  }
}
