/** Real clients see a change that happened while they had no grant. */
import { test } from 'node:test'
import { startQuorate } from '../../harness/quorate-server.ts'
import { until } from '../../harness/wait.ts'
import { adminLines, adminLogin, administrator, logIn, passwordFile } from './administrator.ts'
import { Application } from './application.ts'

const linesByLayout = {
  plain: [],
  partitioned: ['quorate.partitions=/apps/*', 'quorate.partitions.groups=1'],
}
const user = 'orders'
const root = '/apps/orders'
const settings = '/apps/orders/settings'

for (const [layout, lines] of Object.entries(linesByLayout))
  test(
    `watchers catch up when a ${layout} server grants access again`,
    { timeout: 240_000 },
    async () => {
      await using server = await startQuorate({ configuration: [...adminLines, ...lines] })
      const quorate = administrator(server.address)
      await quorate('users add orders --password-file', passwordFile('first'))
      await quorate(`grants add orders ${root} --allow write`)
      await quorate('grants mode enforce')
      const options = { mechanism: 'digest', user, root } as const
      await using kazoo = await Application.launch(server.port, {
        library: 'kazoo',
        ...options,
      })
      await using curator = await Application.launch(server.port, {
        library: 'curator',
        ...options,
      })
      for (const it of [kazoo, curator]) await it.run('start', 'first')
      await using admin = await logIn(server.address, adminLogin)
      await using zk = await logIn(server.address, 'orders:first')

      for (const value of ['connected', 'restarted']) {
        let hasFired = false
        await zk.get(settings, { watch: () => void (hasFired = true) })
        await quorate(`grants remove orders ${root}`)
        await admin.set(settings, value)
        await zk.sync(root)
        if (value === 'restarted') {
          await server.kill()
          await server.restart()
        }
        // Refusals show that the clients are connected.
        await curator.run('visit', settings)
        await quorate(`grants add orders ${root} --allow write`)
        for (const it of [kazoo, curator]) await it.awaitSettings(value)
        await until(() => hasFired)
      }
    },
  )
