/** Options that take a time, as `date`, journald, logs and databases print it. The zone is required, so that every machine reads the same. */

const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
const weekday = '(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?'
const year = String.raw`(?<year>\d{4})`
const month = `(?<month>${months.join('|')})`
const day = String.raw`(?<day>\d\d?)`
const clock = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?(?: ?(?<half>[ap]m))?`
/** Go, JavaScript and Java add the name of the zone to the offset. A name alone is ambiguous: IST is used in India, Ireland and Israel. */
const zoneName = String.raw`(?: [a-z]{3,5}| [+-]\d{2,4}| \([^()]+\)|\[[\w/+-]+\])?`
const zone = String.raw` ?(?:z(?:\[utc\])?|utc|gmt|(?:utc|gmt)?(?<sign>[+-])(?<zoneHour>[01]\d|2[0-3])(?::?(?<zoneMinute>[0-5]\d))?${zoneName})`

const layouts = [
  // 2026-03-01T14:30:00Z, and Sun 2026-03-01 14:30:00 UTC
  String.raw`${weekday}${year}[-/](?<month>\d\d)[-/]${day}[t ]${clock}${zone}`,
  // Sun Mar 1 14:30:00 UTC 2026
  `${weekday}${month} ${day} ${clock}${zone} ${year}`,
  // Sun Mar 1 14:30:00 2026 +0000
  `${weekday}${month} ${day} ${clock} ${year}${zone}`,
  // Sun Mar 01 2026 14:30:00 GMT+0000
  `${weekday}${month} ${day},? ${year},? ${clock}${zone}`,
  // Sun 1 Mar 14:30:00 GMT 2026
  `${weekday}${day} ${month} ${clock}${zone} ${year}`,
  // Sun, 01 Mar 2026 14:30:00 +0000, and 01/Mar/2026:14:30:00 +0000
  `${weekday}${day}[ /-]${month}[ /-]${year}[ :]${clock}${zone}`,
  // 20260301T143000123Z, as in the name of a backup
  String.raw`${year}(?<month>\d\d)(?<day>\d\d)t(?<hour>\d\d)(?<minute>\d\d)(?<second>\d\d)(?:\.?(?<fraction>\d{1,9}))?${zone}`,
].map((layout) => new RegExp(`^${layout}$`))

/** Seconds since 1970 have ten digits from 2001 to 2286, so further digits are their fraction. A first digit of 2 may begin a year. */
const unixTime = /^(?:@|(?=1))(\d{10})(?:\.(\d{1,9})|((?:\d{3}){0,3}))$/

/** @returns milliseconds since 1970, rounded down as the timestamps of transactions are */
export function readTime(text: string, flag: string): number {
  const plain = text.trim().replaceAll(/\s+/g, ' ').toLowerCase()
  const unix = unixTime.exec(plain)
  if (unix !== null) return Number(unix[1]) * 1_000 + fractionMs(unix[2] ?? unix[3])
  const fields = layouts.map((layout) => layout.exec(plain)?.groups).find(Boolean)
  const timeMs = fields && timeOf(fields)
  if (timeMs !== undefined) return timeMs
  const problem =
    fields === undefined
      ? 'expected a time with its zone, such as 2026-03-01T14:30:00Z. The zone is Z, UTC or an offset such as +0530'
      : 'there is no such date or time of day'
  throw new Error(`Invalid ${flag} "${text}": ${problem}`)
}

function timeOf(fields: Readonly<Record<string, string | undefined>>): number | undefined {
  const number = (name: string): number => Number(fields[name] ?? 0)
  const { half, sign, fraction, month: monthText = '' } = fields
  const monthIndex = /\d/.test(monthText) ? number('month') - 1 : months.indexOf(monthText)
  const date = new Date(0)
  date.setUTCFullYear(number('year'), monthIndex, number('day'))
  // A Date turns 31 February into a day in March.
  if (date.getUTCMonth() !== monthIndex) return undefined
  if (half !== undefined && number('hour') > 12) return undefined
  const hour =
    half === undefined ? number('hour') : (number('hour') % 12) + (half === 'pm' ? 12 : 0)
  const minute = number('minute')
  const second = number('second')
  const dayMs = ((hour * 60 + minute) * 60 + second) * 1_000 + fractionMs(fraction)
  if (minute > 59 || second > 59 || dayMs > 86_400_000) return undefined
  const offsetMs = (number('zoneHour') * 60 + number('zoneMinute')) * 60_000
  return date.getTime() + dayMs + (sign === '-' ? offsetMs : -offsetMs)
}

function fractionMs(digits = ''): number {
  return Number(digits.padEnd(3, '0').slice(0, 3))
}
