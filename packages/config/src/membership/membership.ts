/**
 * Finds the membership in zoo.cfg, or in the file that `dynamicConfigFile` names. Validation, and the choice between an ensemble and a
 * standalone server, follow Apache ZooKeeper's QuorumPeerConfig.
 */
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseDynamicFile } from './dynamic-file.ts'
import { membershipOfLines } from './membership-lines.ts'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import type { FoundEnrolment } from '../scaling/join-settings.ts'
import { existingReading, pathReadings } from '../storage/path-readings.ts'
import type { Settings } from '../settings/settings.ts'
import type { ConfigReading, ReadFile } from '../sources/config-text.ts'

export interface FoundMembership {
  readonly membership: Membership
  /** Whether the servers form an ensemble. If not, the membership has one standalone server or none. */
  readonly isEnsemble: boolean
  /** The file that contains the membership, for messages. */
  readonly origin: string
  /** Set if the server gets its membership by joining. */
  readonly enrolment?: FoundEnrolment
}

/** @throws ConfigError */
export function findMembership(
  settings: Settings,
  { fileName, bytes, readFile }: ConfigReading,
): FoundMembership {
  const lines = ['server.*', 'group.*', 'weight.*']
    .flatMap((name) => settings.raw(name))
    .map((setting) => ({ ...setting, value: settings.bare(setting) }))
  const isMultiAddressEnabled = settings.switch('multiAddress.enabled')
  const dynamicFile = dynamicFileOf(settings, bytes)
  settings.throwProblems()
  const [line] = lines
  if (dynamicFile !== undefined && line !== undefined) {
    throw new ConfigError(
      'CONFIG_CONTRADICTION',
      `${describeSource(line.source)}: ${line.name} cannot be combined with dynamicConfigFile. Move the line to ${dynamicFile}, or remove dynamicConfigFile.`,
    )
  }
  const origin = dynamicFile ?? fileName
  const membership =
    dynamicFile === undefined
      ? membershipOfLines(lines, { version: 0, isMultiAddressEnabled, origin })
      : parseDynamicFile({
          path: dynamicFile,
          text: contentOf(dynamicFile, readFile),
          isMultiAddressEnabled,
        })
  // Compatibility: a dynamic configuration file without servers is refused. Apache ZooKeeper starts standalone on the data of its
  // ensemble, and accepts writes that the other members never see.
  if (dynamicFile !== undefined && membership.memberById.size === 0) {
    throw invalid(
      origin,
      'the file lists no servers',
      'Add the server.N lines, or remove dynamicConfigFile to run a standalone server',
    )
  }
  const isEnsemble = decideEnsemble(settings, membership, origin)
  return { membership, isEnsemble, origin }
}

/** The only server that a configuration names, when it runs standalone. */
export function standaloneMember({ isEnsemble, membership }: FoundMembership): Member | undefined {
  return isEnsemble ? undefined : [...membership.memberById.values()][0]
}

function dynamicFileOf(settings: Settings, bytes: Uint8Array): string | undefined {
  const written = settings.optional('dynamicConfigFile') as string | undefined
  const [setting] = settings.raw('dynamicConfigFile')
  if (written === undefined || setting?.channel !== 'file') return written
  const { path, explanation } = existingReading(pathReadings(setting.name, written, bytes))
  if (path === written) return path
  settings.settle('dynamicConfigFile', path)
  settings.warn(
    'CONFIG_PATH_AMBIGUOUS',
    `${describeSource(setting.source)}: dynamicConfigFile is taken to be ${path} (the path ${explanation}). Write the path in ASCII, without quotes or comments.`,
  )
  return path
}

function contentOf(path: string, readFile: ReadFile): string {
  const text = readFile(path)
  if (text !== undefined) return text
  throw new ConfigError(
    'CONFIG_UNREADABLE',
    `dynamicConfigFile names ${path}, which does not exist. Restore the file, or put the server lines in zoo.cfg and remove dynamicConfigFile.`,
  )
}

function decideEnsemble(settings: Settings, membership: Membership, origin: string): boolean {
  const standaloneEnabled = settings.switch('standaloneEnabled')
  const voterCount = membership.quorums.voterIds.length
  const observerCount = membership.memberById.size - voterCount
  if (voterCount === 0 && !standaloneEnabled) {
    throw invalid(
      origin,
      'standaloneEnabled is false, but no participant is listed',
      'Add a line server.N=host:peerPort:electionPort, or remove standaloneEnabled=false',
    )
  }
  if (standaloneEnabled && voterCount <= 1 && observerCount > 0) {
    throw invalid(
      origin,
      `observers need an ensemble, but ${voterCount === 0 ? 'no' : 'only one'} participant is listed`,
      'Add participants, or set standaloneEnabled=false for an ensemble of one participant',
    )
  }
  if (standaloneEnabled && voterCount <= 1) return false
  noticeVoterCount(settings, voterCount)
  return true
}

function noticeVoterCount(settings: Settings, count: number): void {
  if (count > 2 && count % 2 === 1) return
  const problem =
    count <= 2
      ? 'and cannot tolerate a failure. Use at least three.'
      : `and tolerates no more failures than one of ${count - 1}. Use an odd number.`
  settings.warn(
    'CONFIG_VOTER_COUNT',
    `The ensemble has ${count} participant${count === 1 ? '' : 's'} ${problem}`,
  )
}

function invalid(origin: string, found: string, advice: string): ConfigError {
  return new ConfigError('CONFIG_MEMBERSHIP_INVALID', `${origin}: ${found}. ${advice}.`)
}
