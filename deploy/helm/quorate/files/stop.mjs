/**
 * The container's preStop hook. The server keeps running until the hook ends or the pod's grace period is over.
 *
 * - If the pod will not come back with its data, the hook removes the server from the ensemble.
 * - During a rollout, it waits until the quorum can spare the server. The controller of a Parallel StatefulSet does not.
 *
 * A pod that is restarted, evicted or uninstalled stays a member, and drains on the SIGTERM that follows the hook. If the hook
 * fails, Kubernetes reports its output in a FailedPreStopHook event and stops the pod anyway.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import {
  RefusedError,
  isObserver,
  ordinal,
  podName,
  readPod,
  readStatefulSet,
  release,
  configFile,
  podSettings,
  retryDelayMs,
} from './pod.mjs'

/** An observer has no vote, so it is not worth the whole grace period. Autopilot removes one that could not leave. */
const observerPatienceMs = 30_000
const apiPatienceMs = 30_000
const startPatienceMs = 30_000

/**
 * Process 1 ignores SIGTERM until it has a handler, and Kubernetes sends only one, so a server that has just started would run for the
 * whole grace period. The server installs its handler before it opens the admin port.
 */
async function untilStarted() {
  for (; performance.now() < startPatienceMs; await delay(retryDelayMs)) {
    const socket = connect(release.ports.admin, podName)
    const isOpen = await once(socket, 'connect').catch(() => false)
    socket.destroy()
    if (isOpen) return
  }
}

/** Can fail for a while, because several pods may leave at once and the leader may be among them. */
function tryToLeave() {
  const words = ['leave', configFile, ...podSettings, '--timeout', '30']
  return spawnSync('quorate', words, { stdio: 'inherit' }).status === 0
}

async function stopObserver() {
  const deadline = performance.now() + observerPatienceMs
  while (!tryToLeave()) {
    if (performance.now() >= deadline) process.exit(1)
    await delay(retryDelayMs)
  }
}

async function stopServer() {
  let set = await readStatefulSet(apiPatienceMs)
  // Decided once: a rollback makes this pod current again, but it does not cancel the deletion.
  const isInRollout = ordinal < set.spec.replicas && (await isOutdated(set))
  // With 0 replicas the whole ensemble stops, and it starts again with the same members.
  while (set.spec.replicas > 0 && set.metadata.deletionTimestamp === undefined) {
    if (ordinal >= set.spec.replicas ? tryToLeave() : !isInRollout || (await canBeSpared(set)))
      return
    await delay(retryDelayMs)
    set = await readStatefulSet(Infinity)
  }
}

async function isOutdated({ metadata, status }) {
  const pod = await readPod(ordinal, apiPatienceMs)
  if (pod === undefined) return false
  // The controller deletes the first pod before it records the new revision.
  if (status.observedGeneration !== metadata.generation) return true
  return pod.metadata.labels['controller-revision-hash'] !== status.updateRevision
}

let reported = ''

async function canBeSpared({ spec, status }) {
  // The pods of a scale-down count until they are gone.
  const count = Math.max(spec.replicas, status.replicas)
  const ordinals = Array.from({ length: count }, (_, index) => index)
  const pods = await Promise.all(ordinals.map((index) => readPod(index, Infinity)))
  const others = ordinals.filter((index) => index !== ordinal)
  // Without another ready server, there is no quorum to protect.
  if (!others.some((index) => isReady(pods[index]))) return true
  // Pods that wait here stop in the order of their deletion, so two never wait for each other.
  const stopsFirst = (index) =>
    pods[index].metadata.deletionTimestamp !== undefined &&
    (deletedAtMs(pods[index]) - deletedAtMs(pods[ordinal]) || ordinal - index) < 0
  const down = others.filter(
    (index) => index >= spec.replicas || !isReady(pods[index]) || stopsFirst(index),
  )
  const tolerance = Math.min(release.tolerance, Math.floor((spec.replicas - 1) / 2))
  if (down.length === 0 || down.length < tolerance) return true
  const names = down.map((index) => `${release.statefulSet}-${index}`).join(', ')
  if (names !== reported)
    console.error(
      `${podName} keeps running until these pods are ready: ${names}. (CHART_STOP_DELAYED)`,
    )
  reported = names
  return false
}

/** `deletionTimestamp` is the end of the grace period. */
function deletedAtMs(pod) {
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod?.metadata ?? {}
  return deletionTimestamp === undefined
    ? Date.now()
    : Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000
}

function isReady(pod) {
  return pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
}

await untilStarted()
try {
  await (isObserver ? stopObserver() : stopServer())
} catch (error) {
  console.error(
    `${podName} stops and stays a member, because the state of its StatefulSet is unknown (${error.message}). ` +
      'If this was a scale-down, scale up and then down again. (CHART_SCALE_UNKNOWN)',
  )
  // An uninstallation deletes the StatefulSet and the permission to read it.
  if (!(error instanceof RefusedError)) process.exitCode = 1
}
