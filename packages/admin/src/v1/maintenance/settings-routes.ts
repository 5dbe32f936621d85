/** `/v1/settings`. Unlike ZooKeeper's commands, it also answers without a quorum, and while the server joins or loads its data. */
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import type { ServerSettings } from '../contract/settings.ts'
import { serve } from '../serve-route.ts'

export function registerSettings(app: AdminApp, context: AdminContext): void {
  serve(app, 'GET /v1/settings', () => {
    const view: ServerSettings = { inEffect: {}, withoutEffect: {}, origins: {} }
    const settings = context.reloader?.state.settings ?? context.settings
    for (const { name, value, origin, isInEffect } of settings) {
      view[isInEffect ? 'inEffect' : 'withoutEffect'][name] = value
      if (origin !== undefined) view.origins[name] = origin
    }
    return view
  })
}
