/** Runs contenders of other libraries: kazoo's in Python, Curator's in Java. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Command } from '../../harness/child-program.ts'
import { curatorClassPath, javaCommand, python } from '../../harness/foreign-programs.ts'
import { installCurator } from '../../harness/install.ts'
import { runProgram } from '../../harness/run-program.ts'

export interface Contention {
  readonly address: string
  readonly recipe: string
  /** The node of the critical section. */
  readonly path: string
  /** How often; for a double barrier, how many members it has. */
  readonly rounds: number
}

const programs = join(import.meta.dirname, 'programs')
const timeoutMs = 90_000

export async function runKazoo(contention: Contention): Promise<void> {
  await runContender('kazoo_contender.py', contention)
}

export async function runCurator(contention: Contention): Promise<void> {
  await runContender('CuratorContender.java', contention)
}

/** The recipes that share data, where nobody contends. */
export async function useKazoo(contention: Contention): Promise<void> {
  await runContender('kazoo_data.py', contention)
}

export async function useCurator(contention: Contention): Promise<void> {
  await runContender('CuratorData.java', contention)
}

/** The command that runs a Python program with kazoo, or a Java source file with Curator and ZooKeeper's client. */
export function clientCommand(sourceFile: string, args: readonly string[]): Command {
  installCurator()
  if (sourceFile.endsWith('.py')) return { command: python, args: [sourceFile, ...args] }
  const properties = { 'org.slf4j.simpleLogger.defaultLogLevel': 'warn' }
  return javaCommand(['-cp', curatorClassPath(), sourceFile, ...args], { properties })
}

async function runContender(program: string, contention: Contention): Promise<void> {
  const { address, recipe, path, rounds } = contention
  const command = clientCommand(join(programs, program), [address, recipe, path, String(rounds)])
  const result = await runProgram({ ...command, timeoutMs })
  assert.equal(result.output, 'passed\n', result.errors)
}
