/** The console in Chromium. The cases are in one test file, so that they share one browser and one standalone server. */
import { after, afterEach, before } from 'node:test'
import { accessCases } from './access-cases.ts'
import { autopilotCases } from './autopilot-cases.ts'
import { backupCases } from './backup-cases.ts'
import { editCases } from './edit-cases.ts'
import { ensembleCases } from './ensemble-cases.ts'
import { frameCases } from './frame-cases.ts'
import { ConsoleBrowser, type Shared, startStandalone } from './harness.ts'
import { historyCases } from './history-cases.ts'
import { jobCases } from './job-cases.ts'
import { lockCases } from './lock-cases.ts'
import { partitionCases } from './partition-cases.ts'
import { serverCases } from './server-cases.ts'
import { sessionCases } from './session-cases.ts'
import { subtreeCases } from './subtree-cases.ts'
import { trafficCases } from './traffic-cases.ts'
import { treeCases } from './tree-cases.ts'
import { undoCases } from './undo-cases.ts'

let shared: Shared

before(async () => {
  const [ui, standalone] = await Promise.all([ConsoleBrowser.start(), startStandalone()])
  shared = { ui, standalone }
})

afterEach(async () => {
  await shared.ui.closePages()
  shared.ui.assertNoProblems()
})

after(() => Promise.all([shared.ui.stop(), shared.standalone.stop()]))

frameCases(() => shared)
treeCases(() => shared)
editCases(() => shared)
subtreeCases(() => shared)
historyCases(() => shared)
undoCases(() => shared)
sessionCases(() => shared)
backupCases(() => shared)
ensembleCases(() => shared)
serverCases(() => shared)
autopilotCases(() => shared)
partitionCases(() => shared)
lockCases(() => shared)
jobCases(() => shared)
trafficCases(() => shared)
accessCases(() => shared)
