import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { formatLimits, limitsPath } from '@quorate/replica/admission/limits'
import { until } from '../../../../harness/wait.ts'
import { administratorLogin, send, startAdminServer } from '../admin-fixture.ts'

it('counts the requests that a limit refuses', async () => {
  await using server = await startAdminServer({ tickTime: 200 })
  await using administrator = new ZooKeeper(server.connectString)
  await using zk = new ZooKeeper(server.connectString)
  await zk.create('/a', '')
  await administrator.addAuth('digest', administratorLogin)
  const limits = formatLimits([{ kind: 'path', subject: '/a', valueBytes: 1, isReportOnly: false }])
  await administrator.create(limitsPath, limits, { createParents: true })
  await until(() =>
    zk.set('/a', 'too long').then(
      () => false,
      () => true,
    ),
  )
  const { text } = await send(`${server.adminUrl}/metrics`)
  assert.match(text, /^quorate_admission_refused_requests_total 1$/m)
  assert.match(text, /^quorate_admission_delayed_requests_total 0$/m)
})
