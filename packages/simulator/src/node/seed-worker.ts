/** A child process that runs the seeds that its parent sends, one at a time. */
import { runRequest, type RunRequest } from '../run-request.ts'

process.on('message', async (request: RunRequest) => {
  process.send?.(await runRequest(request))
})
