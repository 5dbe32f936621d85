/** The rules of `security.auth_to_local`, in the syntax of Apache ZooKeeper: `DEFAULT` and `RULE:[n:format](match)s/from/to/g`. */
import { ConfigError } from '@quorate/config/problems/config-problem'
import { parseReplacement, translatePattern } from './java-pattern.ts'

/**
 * @param parts the realm, followed by the components of the principal
 * @returns the short name, or undefined if the rule does not apply
 */
export type Rule = (parts: readonly string[]) => string | undefined

/** @throws ConfigError CONFIG_VALUE_INVALID */
export function parseRules(text: string, defaultRealm: string): readonly Rule[] {
  const syntax =
    /\s*(?:DEFAULT|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?)/y
  const trimmed = text.trim()
  const rules: Rule[] = []
  while (syntax.lastIndex < trimmed.length) {
    const rest = trimmed.slice(syntax.lastIndex)
    const match = syntax.exec(trimmed)
    if (match === null) throw invalid(rest, 'expected DEFAULT or RULE:[n:format](match)s/from/to/')
    try {
      rules.push(match[1] === undefined ? defaultRule(defaultRealm) : ruleOf(match))
    } catch (error) {
      throw invalid(match[0], (error as Error).message)
    }
  }
  return rules
}

function defaultRule(defaultRealm: string): Rule {
  return ([realm, first]) => (realm === defaultRealm ? first : undefined)
}

function ruleOf([, count, format = '', match, from, to = '', repeat = '']: RegExpExecArray): Rule {
  const componentCount = Number(count)
  for (const [parameter, index] of format.matchAll(/\$(\d*)/g))
    if (index === '' || Number(index) > componentCount)
      throw new Error(`the format can use $0 to $${componentCount}, but uses ${parameter}`)
  const filter =
    match === undefined ? undefined : new RegExp(`^(?:${translatePattern(match)})$`, 'u')
  const substitute = from === undefined ? undefined : substitution(from, to, repeat)
  return (parts) => {
    if (parts.length - 1 !== componentCount) return undefined
    const base = format.replaceAll(/\$(\d+)/g, (_, index: string) => parts[Number(index)]!)
    if (filter?.test(base) === false) return undefined
    return substitute?.(base) ?? base
  }
}

function substitution(from: string, to: string, flag: string): (base: string) => string {
  const source = translatePattern(from)
  const pattern = new RegExp(source, `u${flag}`)
  const pieces = parseReplacement(to, source)
  return (base) =>
    base.replace(pattern, (...groups: (string | undefined)[]) =>
      pieces.map((piece) => (typeof piece === 'string' ? piece : (groups[piece] ?? ''))).join(''),
    )
}

function invalid(rule: string, why: string): ConfigError {
  return new ConfigError(
    'CONFIG_VALUE_INVALID',
    `security.auth_to_local has the invalid rule "${rule.trim()}": ${why}.`,
  )
}
