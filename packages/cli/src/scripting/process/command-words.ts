/** Separates a command's own arguments from those of the program after `--`. */

/** The operands before `--`. @throws Error if there are too many */
export function ownOperands(
  operands: readonly string[],
  command: readonly string[],
  countMax: number,
): readonly string[] {
  const own = operands.slice(0, operands.length - command.length)
  if (own.length > countMax)
    throw new Error(`Unexpected argument "${own[countMax]}". Put -- before the command`)
  return own
}

/** Otherwise `-- $UNSET` would mean that there is no command. */
export function withCommandChecked(args: readonly string[]): readonly string[] {
  if (args.includes('--') && !args[args.indexOf('--') + 1])
    throw new Error('The command after -- is empty')
  return args
}
