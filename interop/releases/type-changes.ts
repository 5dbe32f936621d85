/**
 * Compares the public types of two versions member by member. Assignability cannot do that, because two copies of a class with private
 * fields are never assignable to each other.
 */
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import ts from 'typescript'

interface Pair<T> {
  readonly before: T
  readonly after: T
}

/** The origin of a value. A user's program constructs options and ports, and Quorate constructs results. */
type Maker = 'user' | 'quorate'

interface Manifest {
  readonly name: string
  readonly exports?: Record<string, { readonly source?: string }>
}

const unsupported = /\/internal|\/data-tools|\/security\//

/** @param directories two `packages` directories @returns the changes that can stop a program from compiling, such as `A.b is required` */
export function typeChanges(directories: Pair<string>): string[] {
  const [before, after] = [entryPoints(directories.before), entryPoints(directories.after)]
  const options = {
    module: ts.ModuleKind.NodeNext,
    lib: ['lib.es2024.d.ts'],
    customConditions: ['source'],
    strict: true,
  }
  const host = ts.createCompilerHost(options)
  // The compiler would load only one of two packages with the same name and version.
  host.readFile = (file) => {
    const text = ts.sys.readFile(file)
    return file.endsWith('/package.json') ? text?.replace('"version":', '"ignored":') : text
  }
  const program = ts.createProgram([...before.values(), ...after.values()], options, host)
  const comparison = new TypeComparison(program.getTypeChecker())
  for (const [name, file] of before)
    if (after.has(name))
      comparison.modules({
        before: program.getSourceFile(file)!,
        after: program.getSourceFile(after.get(name)!)!,
      })
    else comparison.changes.add(`${name} is missing`)
  return [...comparison.changes].toSorted()
}

function entryPoints(packages: string): Map<string, string> {
  const filesByName = new Map<string, string>()
  for (const file of globSync(join(packages, '*/package.json')).toSorted()) {
    const { name, exports = {} } = JSON.parse(readFileSync(file, 'utf8')) as Manifest
    for (const [path, { source }] of Object.entries(exports))
      if (source !== undefined && !unsupported.test(join(name, path)))
        filesByName.set(join(name, path), join(dirname(file), source))
  }
  return filesByName
}

class TypeComparison {
  readonly changes = new Set<string>()
  readonly #checker: ts.TypeChecker
  readonly #seenByMaker = {
    user: new Map<object, Set<object>>(),
    quorate: new Map<object, Set<object>>(),
  }

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker
  }

  modules(files: Pair<ts.SourceFile>): void {
    const checker = this.#checker
    const exports = both(files, (file) =>
      checker.getExportsOfModule(checker.getSymbolAtLocation(file)!),
    )
    for (const before of exports.before) {
      const { name } = before
      const after = exports.after.find((each) => each.name === name)
      if (after === undefined) {
        this.changes.add(`${name} is missing`)
        continue
      }
      const symbols = both({ before, after }, (symbol) =>
        symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
      )
      if (symbols.before.flags & ts.SymbolFlags.Value) this.#values(symbols, name, 'quorate')
      // A program can make a value of any type that it can name, if only as a test double.
      if (symbols.before.flags & ts.SymbolFlags.Type)
        this.#types(
          both(symbols, (symbol) => checker.getDeclaredTypeOfSymbol(symbol)),
          name,
          'user',
        )
    }
  }

  #values(symbols: Pair<ts.Symbol>, name: string, maker: Maker): void {
    this.#types(
      both(symbols, (symbol) => this.#checker.getTypeOfSymbol(symbol)),
      name,
      maker,
    )
  }

  #types(given: Pair<ts.Type>, place: string, maker: Maker): void {
    const types = both(given, (type) => type.getNonNullableType())
    const { before, after } = types
    if (before === after) return
    // A class is compared where it is exported. Any other class is a part of the implementation.
    if (isClass(before) && /[.(]/.test(place)) {
      if (!isClass(after) && maker === 'quorate') this.changes.add(`${place} has another type`)
      return
    }
    if (!this.#isNew(types, maker)) return
    const symbol = before.aliasSymbol ?? before.getSymbol()
    const isForeign = symbol?.declarations?.[0]?.getSourceFile().isDeclarationFile === true
    const name =
      symbol === undefined || isForeign || !/^[A-Z]/.test(symbol.name) ? place : symbol.name
    if (before.isUnion() || after.isUnion())
      return this.#unions(types, before.aliasSymbol ? `${name}.*` : name, maker)
    if (!isObject(before) || !isObject(after)) return
    const lists = both(types, (type) => (type as ts.TypeReference).typeArguments ?? [])
    for (const each of zip(lists)) this.#types(each, name, maker)
    if (isForeign && before.aliasSymbol === undefined) return
    this.#members(types, name, isClass(before) ? 'quorate' : maker)
    for (const each of zip(
      both(types, (type) => [...type.getCallSignatures(), ...type.getConstructSignatures()]),
    ))
      this.#signatures(each, name, maker)
  }

  /** The instances of a generic type count as one, because its methods can lead to new instances without end. */
  #isNew(types: Pair<ts.Type>, maker: Maker): boolean {
    const { before, after } = both(types, (type): object =>
      type.getCallSignatures().length > 0 ? (type.getSymbol() ?? type) : type,
    )
    const seen = this.#seenByMaker[maker].get(before) ?? new Set()
    if (seen.has(after)) return false
    this.#seenByMaker[maker].set(before, seen.add(after))
    return true
  }

  /** Compares each alternative with the one that is most like it. */
  #unions(types: Pair<ts.Type>, name: string, maker: Maker): void {
    const alternatives = both(types, (type) =>
      (type.isUnion() ? type.types : [type]).filter(isObject),
    )
    const checker = this.#checker
    const traits = (type: ts.Type): string[] => [
      checker.typeToString(type),
      ...type
        .getProperties()
        .flatMap((member) => [
          member.name,
          `${member.name}: ${checker.typeToString(checker.getTypeOfSymbol(member))}`,
        ]),
    ]
    const candidates = alternatives.after.map((type) => ({ type, has: traits(type) }))
    for (const before of alternatives.before) {
      const wanted = traits(before)
      const lacks = (has: string[]): number => wanted.filter((each) => !has.includes(each)).length
      const [best] = candidates.toSorted(
        (a, b) => lacks(a.has) - lacks(b.has) || a.has.length - b.has.length,
      )
      if (best !== undefined) this.#types({ before, after: best.type }, name, maker)
    }
  }

  #members(types: Pair<ts.Type>, owner: string, maker: Maker): void {
    const names = [types.before, types.after].flatMap((type) =>
      type.getProperties().map(({ name }) => name),
    )
    for (const member of new Set(names.filter((name) => !/^(#|__)/.test(name)))) {
      const { before, after } = both(types, (type) => type.getProperty(member))
      const name = `${owner}.${member}`
      if (after === undefined) this.changes.add(`${name} is missing`)
      else if (this.#isDefined(before) && !this.#isDefined(after))
        this.changes.add(`${name} is optional`)
      else if (maker === 'user' && !isRequired(before) && isRequired(after))
        this.changes.add(`${name} is required`)
      if (before !== undefined && after !== undefined) this.#values({ before, after }, name, maker)
    }
  }

  /** Whether a program can use the member without a check. */
  #isDefined(member: ts.Symbol | undefined): boolean {
    if (member === undefined) return false
    const type = this.#checker.getTypeOfSymbol(member)
    return (type.isUnion() ? type.types : [type]).every(
      ({ flags }) => !(flags & ts.TypeFlags.Undefined),
    )
  }

  #signatures(signatures: Pair<ts.Signature>, name: string, maker: Maker): void {
    const counts = both(
      signatures,
      ({ parameters }) =>
        parameters.filter(
          ({ valueDeclaration: node }) =>
            node !== undefined &&
            ts.isParameter(node) &&
            !node.dotDotDotToken &&
            !this.#checker.isOptionalParameter(node),
        ).length,
    )
    if (counts.after > counts.before) this.changes.add(`${name} needs more arguments`)
    for (const each of zip(both(signatures, ({ parameters }) => parameters)))
      this.#values(each, `${name}(${each.before.name})`, maker === 'user' ? 'quorate' : 'user')
    this.#types(
      both(signatures, (each) => each.getReturnType()),
      `${name}()`,
      maker,
    )
  }
}

function isClass(type: ts.Type): boolean {
  return ((type.getSymbol()?.flags ?? 0) & ts.SymbolFlags.Class) !== 0
}

function isObject(type: ts.Type): boolean {
  return type.isIntersection()
    ? type.types.every(isObject)
    : (type.flags & ts.TypeFlags.Object) !== 0
}

function isRequired(member: ts.Symbol | undefined): boolean {
  return member !== undefined && (member.flags & ts.SymbolFlags.Optional) === 0
}

function both<T, Result>({ before, after }: Pair<T>, map: (value: T) => Result): Pair<Result> {
  return { before: map(before), after: map(after) }
}

function zip<T>({ before, after }: Pair<readonly T[]>): Pair<T>[] {
  return before.slice(0, after.length).map((each, at) => ({ before: each, after: after[at]! }))
}
