/**
 * The files that `quorate recover --commit` leaves in the data directory of every server that it changes:
 *
 *     <dataDir>/recover-<epoch>/recovery.json           the commit's plan, and whether it finished
 *     <dataDir>/recover-<epoch>/before/…                the original versions of the changed files
 *     <dataDir>/recover-<epoch>/zoo.cfg.dynamic.<hex>   the new membership
 *
 * The record is written before the first change. An unfinished record means that the files may be partly changed, so the next commit takes
 * the membership, and the epoch that ranks the ledger, from the record instead.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { dynamicFilePath } from '@quorate/config/membership/dynamic-file'
import { readSmallFile } from '@quorate/server/storage/data-engine'
import { parseJson } from '@quorate/protocol/platform/json'
import { toolDisk } from '../files/tool-disk.ts'

export interface CommitRecord {
  readonly state: 'begun' | 'finished'
  /** The acceptedEpoch that the recovery sets. */
  readonly epoch: number
  readonly startServerId: number
  /** This server's currentEpoch before the recovery. It is used to compare the survivors' ledgers. */
  readonly currentEpochBefore: number
  /** The active configuration before the recovery. */
  readonly membershipBefore: string
  readonly membership: string
}

const recordName = 'recovery.json'
const folderPattern = /^recover-(\d{1,7})$/

export function recordFolder(dataDir: string, epoch: number): string {
  return join(dataDir, `recover-${epoch}`)
}

export function backupFolder(dataDir: string, epoch: number): string {
  return join(recordFolder(dataDir, epoch), 'before')
}

export function membershipCopyPath(dataDir: string, epoch: number, version: number): string {
  return dynamicFilePath(join(recordFolder(dataDir, epoch), 'zoo.cfg'), version)
}

export function recordPath(dataDir: string, epoch: number): string {
  return join(recordFolder(dataDir, epoch), recordName)
}

/** All of a server's records, newest first. */
export function commitRecords(dataDir: string): readonly CommitRecord[] {
  return readdirSync(dataDir)
    .map((name) => Number(folderPattern.exec(name)?.[1] ?? Number.NaN))
    .filter((epoch) => Number.isSafeInteger(epoch))
    .toSorted((a, b) => b - a)
    .flatMap((epoch) => readRecord(recordFolder(dataDir, epoch)) ?? [])
}

/** Undefined if the record is missing or incomplete, in which case no other file was changed. */
function readRecord(folder: string): CommitRecord | undefined {
  return parseJson(readSmallFile(toolDisk, folder, recordName) ?? '') as CommitRecord | undefined
}
