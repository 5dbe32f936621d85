/** Gives every server its ensemble's secret and an administrator, and keeps both in the data directory. */
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import { carefulAnswerMs } from '../../ensemble/peer-questions.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import { isSecretQuestion } from './messages.ts'
import { SecretExchange } from './secret-exchange.ts'
import { SecretFiles } from './secret-files.ts'

/** A standalone server is a quorum by itself. */
const standalone = { memberById: new Map(), quorums: { isQuorum: () => true } }

export type SecretsView = Pick<SecretExchange, 'releaseChanged'>

export async function secretsFeature(core: ServerCore): Promise<FeatureWith<SecretsView>> {
  const { ensemble, driver, security, config } = core
  const { secret } = security.sessionKeys!
  const administrator = security.administrator!
  const files = new SecretFiles(core)
  let isStopped = false
  let hasAsked = false
  const exchange = new SecretExchange({
    serverId: ensemble?.config.serverId ?? 0,
    secret,
    password: administrator.offer(),
    passwordChosen: (password) => files.adoptPassword(password),
    sessionTimeoutMsMax: config.maxSessionTimeoutMs,
    membership: () => ensemble?.memberships.committed ?? standalone,
    hasLeader: () => !isStopped && (ensemble === undefined || hasRole(core)),
    isApache: (id) => driver.replica.isApacheMember(id),
    // An earlier release answers this as `can-enforce`, which tells it apart from a connection that has failed.
    ask: (id, question) =>
      ensemble!.questions.ask(
        id,
        { type: 'can-enforce', prefers: 'secret', ...question },
        carefulAnswerMs,
      ),
    nowMs: monotonicMs,
  })
  // The callers are events of the replica, and a question enters the replica again.
  const advanceSoon = (): void => queueMicrotask(() => exchange.advance())
  secret.changed = () => {
    files.save()
    exchange.changed()
    advanceSoon()
  }
  if (ensemble === undefined) exchange.advance()
  // The file must exist before the data does, or a later start would take that data for an earlier release's.
  files.save()
  await files.saved
  return {
    view: exchange,
    ticked: () => {
      files.retry()
      exchange.advance()
    },
    stop: async () => {
      isStopped = true
      secret.changed = () => {}
      await files.close()
    },
    questions: {
      secret: (question) => {
        if (!isSecretQuestion(question)) return undefined
        // A reload may have replaced the password.
        if (exchange.password?.isProposal === false) exchange.password = administrator.offer()
        advanceSoon()
        return exchange.answer(question)
      },
    },
    observer: {
      // The first questions are sent while this server synchronises, so their answers normally precede its first client.
      eventEnded: () => {
        if (hasAsked || !hasRole(core)) return
        hasAsked = true
        advanceSoon()
      },
      termStarted: () => {
        exchange.termStarted()
        advanceSoon()
      },
      // The learner may run Apache ZooKeeper.
      reported: ({ code }) => code === 'LEARNER_SYNC' && advanceSoon(),
    },
  }
}

function hasRole({ driver }: ServerCore): boolean {
  return driver.replica.state !== 'looking' && driver.replica.state !== 'read-only'
}
