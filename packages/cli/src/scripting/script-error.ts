/** The failures of the commands for scripts, and their exit codes. */
import type { ZooKeeperErrorCode } from '@quorate/client'
import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why a command such as `quorate set` or `quorate lock` failed. It reports the codes of `ZooKeeperError` too. */
export type ScriptErrorCode =
  /** Standard input cannot be read, or is too large for a value. Nothing was written. */
  | 'VALUE_UNREADABLE'
  /** Standard input is empty, so nothing was written. Check the program or variable that supplies the value, or pass `''` for an empty value. */
  | 'VALUE_EMPTY'
  /** No value is retained for that zxid. Choose one from `quorate history`. */
  | 'VALUE_NOT_RETAINED'
  /** `quorate history --forget` changed nothing, for example because a member runs Apache ZooKeeper. */
  | 'FORGET_REFUSED'
  /** After `quorate history --forget`, some server may still show the earlier values. Repeat the command when all members are up. */
  | 'FORGET_UNCONFIRMED'
  /** `quorate jobs` found no job at or below the path. A job appears with its first firing. */
  | 'JOB_NOT_FOUND'
  /** An instance has not followed `quorate register --disable` or `--enable` within `--timeout`. The request stays stored. */
  | 'INSTANCE_UNCHANGED'
  /** An unanswered write may have been applied. Read the node before retrying. */
  | 'OUTCOME_UNKNOWN'
  /** The lock or leadership was not acquired within `--wait`, so the command was not run. */
  | 'LOCK_TIMEOUT'
  /** The lock or leadership was lost or not renewed in time. The command was stopped. */
  | 'LOCK_LOST'
  /** The key in `--once` is older than the 50 that are remembered, so the command was not run. Use keys that increase with time. */
  | 'FIRING_TOO_OLD'
  /** The key in `--once` was claimed long ago and has come again, so the command was not run. Use `--every`, or a key with the full date and time in UTC. */
  | 'FIRING_KEY_REPEATED'
  /** The key in `--once` is far ahead of the servers' clock and of the job's other keys, so the command was not run. Check the clock of this machine. */
  | 'FIRING_IN_FUTURE'
  /** The firing has failed before, and `--retries` allows no further attempt. */
  | 'FIRING_FAILED'
  /** The command after `--` has exceeded `--time-limit`, and was stopped. */
  | 'COMMAND_TIMEOUT'
  /** The command after `--` was not found. */
  | 'COMMAND_NOT_FOUND'
  /** The command after `--` cannot be executed. */
  | 'COMMAND_NOT_EXECUTABLE'

export class ScriptError extends CodedError<ScriptErrorCode | ZooKeeperErrorCode> {
  override readonly name = 'ScriptError'
}

type ExitCode = 101 | 102 | 103 | 110 | 111 | 120 | 121 | 122 | 124 | 125 | 126 | 127

/** 101 to 111 are ZooKeeper's error numbers, and 124, 126 and 127 are those of timeout(1). Few commands under a lock use them. */
const exits: Readonly<
  Record<ExitCode, { readonly meaning: string; readonly codes: readonly string[] }>
> = {
  101: { meaning: 'the node does not exist', codes: ['NoNode'] },
  102: {
    meaning: 'permission denied, or the login failed',
    codes: ['NoAuth', 'AuthFailed', 'SessionClosedRequireSaslAuth', 'LOGIN_FAILED'],
  },
  103: { meaning: 'the node has another version', codes: ['BadVersion'] },
  110: { meaning: 'the node exists', codes: ['NodeExists'] },
  111: { meaning: 'the node has children', codes: ['NotEmpty'] },
  120: {
    meaning: 'no server answered',
    codes: ['SERVER_UNREACHABLE', 'ConnectionLoss', 'OperationTimeout', 'SessionExpired'],
  },
  121: {
    meaning: 'the write may have been applied',
    codes: ['OUTCOME_UNKNOWN', 'FORGET_UNCONFIRMED'],
  },
  122: {
    meaning: 'the cursor in --from has expired or is invalid',
    codes: ['CursorExpired', 'CursorForeign', 'CursorInvalid'],
  },
  124: {
    meaning: 'the time in --wait or --time-limit has passed',
    codes: ['LOCK_TIMEOUT', 'COMMAND_TIMEOUT', 'INSTANCE_UNCHANGED'],
  },
  125: { meaning: 'the lock or leadership was lost', codes: ['LOCK_LOST'] },
  126: { meaning: 'COMMAND cannot be executed', codes: ['COMMAND_NOT_EXECUTABLE'] },
  127: { meaning: 'COMMAND was not found', codes: ['COMMAND_NOT_FOUND'] },
}

export function exitCodeOf({ code }: { readonly code: string }): number | undefined {
  const found = Object.entries(exits).find(([, { codes }]) => codes.includes(code))
  return found === undefined ? undefined : Number(found[0])
}

/** The exit codes for a command's help: those of all commands, and the given ones. */
export function exitCodesWith(...own: readonly ExitCode[]): Record<number, string> {
  const entries = ([102, 120, ...own] as const).map((code) => [code, exits[code].meaning])
  return { 0: 'success', 1: 'another failure', ...Object.fromEntries(entries) }
}
