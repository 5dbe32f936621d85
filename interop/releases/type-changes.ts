/**
 * Compares the public types of two versions member by member. Assignability cannot do that, because two copies of a class with private
 * fields are never assignable to each other.
 */
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import ts from 'typescript'
import { isClass, isForeign, isObject, isRequired, TypeKinds } from './type-kinds.ts'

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

const unsupported = /\/internal|\/backup|\/data-tools|\/security\//

/** @param directories two `packages` directories @returns the changes that can stop a program from compiling, such as `A.b is required` */
export function typeChanges(directories: Pair<string>): string[] {
  const before = entryPoints(directories.before)
  const after = entryPoints(directories.after)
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
  readonly #kinds: TypeKinds
  readonly #seenByMaker = {
    user: new Map<object, Set<object>>(),
    quorate: new Map<object, Set<object>>(),
  }

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker
    this.#kinds = new TypeKinds(checker)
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
    if (!this.#fits(given, maker)) return void this.changes.add(`${place} has another type`)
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
    const name =
      symbol === undefined || isForeign(symbol) || !/^[A-Z]/.test(symbol.name) ? place : symbol.name
    if (before.isUnion() || after.isUnion())
      return this.#unions(types, before.aliasSymbol ? `${name}.*` : name, maker)
    if (!isObject(before) || !isObject(after)) return
    const lists = both(types, (type) => (type as ts.TypeReference).typeArguments ?? [])
    for (const each of zip(lists)) this.#types(each, name, maker)
    if (isForeign(symbol) && before.aliasSymbol === undefined) return
    this.#members(types, name, isClass(before) ? 'quorate' : maker)
    this.#overloads(
      both(types, (type) => [...type.getCallSignatures(), ...type.getConstructSignatures()]),
      name,
      maker,
    )
  }

  /** Quorate must accept each value that a program made before, and may return no other kind of value than before. */
  #fits({ before, after }: Pair<ts.Type>, maker: Maker): boolean {
    return maker === 'user'
      ? this.#kinds.fits({ given: before, expected: after, comparesLiterals: true })
      : // A union may gain members, which the upgrade notes list.
        this.#kinds.fits({ given: after, expected: before, comparesLiterals: false })
  }

  /** Compares each signature with the overload that takes its parameters, which may have moved. */
  #overloads(signatures: Pair<readonly ts.Signature[]>, name: string, maker: Maker): void {
    for (const [at, before] of signatures.before.entries()) {
      const candidates = [...signatures.after.slice(at), ...signatures.after.slice(0, at)]
      const after =
        candidates.find((each) => this.#takesParameters({ before, after: each }, maker)) ??
        candidates[0]
      if (after !== undefined) this.#signatures({ before, after }, name, maker)
    }
  }

  #takesParameters(signatures: Pair<ts.Signature>, maker: Maker): boolean {
    return zip(both(signatures, ({ parameters }) => parameters)).every((parameters) =>
      this.#fits(
        both(parameters, (symbol) => this.#checker.getTypeOfSymbol(symbol)),
        opposite(maker),
      ),
    )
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
      if (before === undefined || after === undefined) continue
      this.#types(
        both({ before, after }, (each) => this.#checker.getTypeOfSymbol(each).getNonNullableType()),
        name,
        maker,
      )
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
    const countsMax = both(signatures, ({ parameters }) => parameters.length)
    if (countsMax.after < countsMax.before) this.changes.add(`${name} takes fewer arguments`)
    for (const each of zip(both(signatures, ({ typeParameters = [] }) => typeParameters))) {
      const constraints = both(each, (it) => it.getConstraint() ?? this.#checker.getUnknownType())
      if (!this.#fits(constraints, opposite(maker)))
        this.changes.add(`${name}<${each.before.symbol.name}> has another constraint`)
    }
    for (const each of zip(both(signatures, ({ parameters }) => parameters)))
      this.#values(each, `${name}(${each.before.name})`, opposite(maker))
    this.#types(
      both(signatures, (each) => each.getReturnType()),
      `${name}()`,
      maker,
    )
  }
}

/** The maker of the arguments of a function. */
function opposite(maker: Maker): Maker {
  return maker === 'user' ? 'quorate' : 'user'
}

function both<T, Result>({ before, after }: Pair<T>, map: (value: T) => Result): Pair<Result> {
  return { before: map(before), after: map(after) }
}

function zip<T>({ before, after }: Pair<readonly T[]>): Pair<T>[] {
  return before.slice(0, after.length).map((each, at) => ({ before: each, after: after[at]! }))
}
