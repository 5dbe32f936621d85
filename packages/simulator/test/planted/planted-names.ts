/**
 * Whether what is planted names only what is there. An identifier that nobody declares, or that was imported as a type, ends the faulty
 * process with a ReferenceError, and a search would take that for the fault.
 */
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { filesOf, plant, type PlantedFault } from './planted-fault.ts'

const packages = fileURLToPath(new URL('../../../', import.meta.url))

/** What the compiler calls a name that is none of a value. Of types it has more to say, and what is planted may ignore that. */
const namesNoValue = new Set([2304, 2552, 2662, 2663, 2693, 18_004, 1361, 1362])

/**
 * Each faulty text stands as a file of its own beside the one that it is made of, and one program has them all.
 * @param textOf a file, relative to `packages/`
 * @returns a sentence for each name that is no value, by the fault's name
 */
export function unknownNames(
  faults: readonly PlantedFault[],
  textOf: (file: string) => string,
): ReadonlyMap<string, readonly string[]> {
  const planted = new Map<string, { readonly fault: PlantedFault; readonly text: string }>()
  for (const fault of faults)
    for (const file of filesOf(fault)) {
      const path = resolve(packages, dirname(file), `${fault.name}.${file.split('/').pop()}`)
      planted.set(path, { fault, text: plant(fault, file, textOf(file)) })
    }
  const program = ts.createProgram({
    rootNames: [...planted.keys()],
    options,
    host: hostWith(planted),
  })
  const unknown = new Map<string, string[]>()
  for (const [path, { fault }] of planted)
    for (const { code, messageText } of program.getSemanticDiagnostics(
      program.getSourceFile(path),
    )) {
      if (!namesNoValue.has(code)) continue
      const sentences = unknown.get(fault.name) ?? []
      sentences.push(ts.flattenDiagnosticMessageText(messageText, ' '))
      unknown.set(fault.name, sentences)
    }
  return unknown
}

const options: ts.CompilerOptions = {
  noEmit: true,
  skipLibCheck: true,
  target: ts.ScriptTarget.ES2024,
  lib: ['lib.es2024.d.ts', 'lib.esnext.disposable.d.ts'],
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  customConditions: ['source'],
  allowImportingTsExtensions: true,
  verbatimModuleSyntax: true,
  types: [],
}

function hostWith(planted: ReadonlyMap<string, { readonly text: string }>): ts.CompilerHost {
  const host = ts.createCompilerHost(options)
  return {
    ...host,
    getSourceFile(path, languageVersion) {
      const text = planted.get(path)?.text
      return text === undefined
        ? host.getSourceFile(path, languageVersion)
        : ts.createSourceFile(path, text, languageVersion)
    },
  }
}
