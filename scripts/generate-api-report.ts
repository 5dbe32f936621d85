/**
 * The report of the installed package's types, from the declarations in `dist/`. One report covers all entry points, because three of
 * them reach the same types of the server, and separate reports would show each change three times.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { Extractor, ExtractorConfig, ExtractorLogLevel } from '@microsoft/api-extractor'
import type { GeneratedRegion } from './generated-region.ts'
import { exists, type Manifest, readText, rootDirectory } from './repository.ts'

export const apiReportRegion: GeneratedRegion = {
  page: 'api/quorate.api.md',
  name: 'API report',
  render: renderApiReport,
}

/** The notes on docstrings and release tags say nothing about a type. */
const note = /^ *\/\/ .*\n/gm

function renderApiReport(): string {
  // API Extractor follows only the imports within the package that contains its entry point.
  const parent = join(rootDirectory, 'scripts/dist')
  mkdirSync(parent, { recursive: true })
  const directory = mkdtempSync(join(parent, 'api-report-'))
  try {
    const report = extractReport(directory)
    return report.slice(report.indexOf('```ts')).replaceAll(note, '')
  } finally {
    rmSync(directory, { recursive: true })
  }
}

/** A module that exports each entry point as a namespace, for a directory three levels below the root. */
function combinedEntryPoint(): string {
  const { exports } = JSON.parse(readText('package.json')) as Manifest
  return Object.entries(exports)
    .filter(([subpath]) => subpath !== './package.json')
    .map(([subpath, { types }]) => {
      if (!exists(types!)) throw new Error(`${types} is missing. Run \`npm run build\` first.`)
      const module = posix.join('../../..', types!.replace(/\.d\.ts$/, '.js'))
      return `export * as ${posix.basename(subpath)} from '${module}'\n`
    })
    .join('')
}

function extractReport(directory: string): string {
  const entryPoint = join(directory, 'quorate.d.ts')
  writeFileSync(entryPoint, combinedEntryPoint())
  const compilerOptions = {
    module: 'nodenext',
    lib: ['es2024', 'esnext.disposable'],
    strict: true,
    skipLibCheck: true,
    types: ['node'],
    typeRoots: [join(rootDirectory, 'node_modules/@types')],
  }
  const config = ExtractorConfig.prepare({
    configObject: {
      projectFolder: rootDirectory,
      mainEntryPointFilePath: entryPoint,
      compiler: { overrideTsconfig: { files: [entryPoint], compilerOptions } },
      apiReport: {
        enabled: true,
        reportFileName: 'quorate',
        reportFolder: directory,
        reportTempFolder: directory,
        includeForgottenExports: true,
      },
      newlineKind: 'lf',
      messages: { compilerMessageReporting: { default: { logLevel: ExtractorLogLevel.Error } } },
    },
    configObjectFullPath: undefined,
    packageJsonFullPath: join(rootDirectory, 'package.json'),
  })
  const errors: string[] = []
  const { succeeded } = Extractor.invoke(config, {
    localBuild: true,
    messageCallback(message) {
      if (message.logLevel === ExtractorLogLevel.Error)
        errors.push(message.formatMessageWithLocation(rootDirectory))
      message.handled = true
    },
  })
  if (!succeeded) throw new Error(`API Extractor failed:\n${errors.join('\n')}`)
  return readFileSync(join(directory, 'quorate.api.md'), 'utf8')
}
