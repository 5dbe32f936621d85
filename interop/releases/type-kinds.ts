/**
 * A shallow form of assignability that works across two versions: a string is not a number, and a promise is not a function. The members
 * of Quorate's own types are left to the caller.
 */
import ts from 'typescript'

export interface Assignment {
  readonly given: ts.Type
  readonly expected: ts.Type
  /** If false, a literal counts as any string or number. */
  readonly comparesLiterals: boolean
}

const { TypeFlags } = ts
const primitiveKinds = [
  TypeFlags.StringLike,
  TypeFlags.NumberLike,
  TypeFlags.BigIntLike,
  TypeFlags.BooleanLike,
  TypeFlags.ESSymbolLike,
  TypeFlags.VoidLike,
  TypeFlags.Null,
]
/** Type parameters, and the types that depend on them, have no kind yet. */
const undecided = TypeFlags.Any | TypeFlags.InstantiableNonPrimitive | TypeFlags.Index

export class TypeKinds {
  readonly #checker: ts.TypeChecker

  constructor(checker: ts.TypeChecker) {
    this.#checker = checker
  }

  /** Whether each alternative of the given type has a counterpart in the expected one. */
  fits(assignment: Assignment): boolean {
    return alternativesOf(assignment.given).every((given) =>
      alternativesOf(assignment.expected).some((expected) =>
        this.#alternativeFits({ ...assignment, given, expected }),
      ),
    )
  }

  #alternativeFits({ given, expected, comparesLiterals }: Assignment): boolean {
    if (given === expected || hasFlag(given, undecided | TypeFlags.Never)) return true
    if (hasFlag(expected, undecided | TypeFlags.Unknown | TypeFlags.Void)) return true
    if (hasFlag(given, TypeFlags.Unknown)) return false
    if (!isObject(given) && this.#checker.isTypeAssignableTo(given, expected)) return true
    if (primitiveKindOf(given) !== primitiveKindOf(expected)) return false
    if (primitiveKindOf(given) !== undefined) return !(comparesLiterals && expected.isLiteral())
    if (isCallable(expected) && !isCallable(given)) return false
    const symbols = [given.getSymbol(), expected.getSymbol()]
    if (isClass(given) && symbols[0]?.name === symbols[1]?.name) return true
    const isOpaque = (type: ts.Type): boolean =>
      isCallable(type) || isClass(type) || isBuiltIn(type)
    if (!isOpaque(given) && !isOpaque(expected)) return true
    const names = new Set(given.getProperties().map(({ name }) => name))
    return expected.getProperties().every((member) => !isRequired(member) || names.has(member.name))
  }
}

export function isClass(type: ts.Type): boolean {
  return ((type.getSymbol()?.flags ?? 0) & ts.SymbolFlags.Class) !== 0
}

export function isObject(type: ts.Type): boolean {
  return type.isIntersection() ? type.types.every(isObject) : (type.flags & TypeFlags.Object) !== 0
}

export function isRequired(member: ts.Symbol | undefined): boolean {
  return member !== undefined && (member.flags & ts.SymbolFlags.Optional) === 0
}

/** Whether the standard library or a dependency declares the symbol. */
export function isForeign(symbol: ts.Symbol | undefined): boolean {
  return symbol?.declarations?.[0]?.getSourceFile().isDeclarationFile === true
}

/** True for `Promise` or `Map`, but not for a mapped type such as `Readonly<Options>`. */
function isBuiltIn(type: ts.Type): boolean {
  const symbol = type.getSymbol()
  return isForeign(symbol) && (symbol!.flags & ts.SymbolFlags.Interface) !== 0
}

function isCallable(type: ts.Type): boolean {
  return type.getCallSignatures().length > 0
}

function alternativesOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type]
}

function primitiveKindOf(type: ts.Type): ts.TypeFlags | undefined {
  return primitiveKinds.find((kind) => hasFlag(type, kind))
}

/** An intersection, such as a branded number, has the flags of its parts. */
function hasFlag(type: ts.Type, flags: ts.TypeFlags): boolean {
  return (type.isIntersection() ? type.types : [type]).some((part) => (part.flags & flags) !== 0)
}
