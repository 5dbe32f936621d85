/** Runs a listener in the context in which it was added, instead of that of the request that happened to open the connection. */
import { AsyncResource } from 'node:async_hooks'

class ListenerContext extends AsyncResource {
  /** Without this, Jest's `--detectOpenHandles` would report each listener. */
  hasRef(): boolean {
    return false
  }
}

export function bindContext<A, R>(listener: (value: A) => R): (value: A) => R {
  const context = new ListenerContext('ZooKeeperListener')
  return (value) => context.runInAsyncScope(listener, undefined, value)
}
