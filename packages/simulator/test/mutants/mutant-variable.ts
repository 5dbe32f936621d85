/** The environment variable that names the mutant to load. */
export const mutantVariable = 'QUORATE_MUTANT'
