/**
 * Vixie cron, minute by minute: written after its `entry.c` and `cron.c`, and with nothing of the product in it.
 */

interface Field {
  readonly values: ReadonlySet<number>
  /** Begins with a star, whatever follows. */
  readonly isStar: boolean
}

function readField(text: string, low: number, high: number): Field {
  const values = new Set<number>()
  for (const range of text.split(',')) {
    const [span = '', step = '1'] = range.split('/')
    const [from = low, to = from] = span === '*' ? [low, high] : span.split('-').map(Number)
    for (let value = from; value <= to; value += Number(step)) values.add(value)
  }
  return { values, isStar: text.startsWith('*') }
}

const minuteMs = 60_000

/** What a clock on the wall of the zone shows, in minutes since 1970. */
export function wallClock(timeZone: string): (minute: number) => number {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    dateStyle: 'short',
    timeStyle: 'short',
  })
  return (minute) => {
    const [month = 0, day, year = 0, hour, minutes] = (
      format.format(minute * minuteMs).match(/\d+/g) ?? []
    ).map(Number)
    return Date.UTC(2000 + year, month - 1, day, hour, minutes) / minuteMs
  }
}

/** Whether the minute on the wall is one of the expression's. */
function matcher(expression: string): (wall: number) => boolean {
  const [minute = '', hour = '', dayOfMonth = '', month = '', dayOfWeek = ''] = expression.split(' ')
  const minutes = readField(minute, 0, 59).values
  const hours = readField(hour, 0, 23).values
  const days = readField(dayOfMonth, 1, 31)
  const months = readField(month, 1, 12).values
  const weekdays = readField(dayOfWeek, 0, 7)
  const isDue = (date: Date): boolean => {
    const weekday = date.getUTCDay()
    const isDay = days.values.has(date.getUTCDate())
    const isWeekday = weekdays.values.has(weekday) || (weekday === 0 && weekdays.values.has(7))
    return (
      months.has(date.getUTCMonth() + 1) &&
      (days.isStar || weekdays.isStar ? isDay && isWeekday : isDay || isWeekday)
    )
  }
  return (wall) =>
    minutes.has(wall % 60) && hours.has(Math.floor(wall / 60) % 24) && isDue(new Date(wall * minuteMs))
}

/**
 * The minutes that start the job, once or more often, as indices of `clock`: what the wall shows from minute to minute.
 * Vixie cron also takes a star in the minute for a wildcard; here only one in the hour is.
 */
export function vixieStarts(expression: string, clock: readonly number[]): readonly number[] {
  const matches = matcher(expression)
  const isWild = expression.split(' ')[1]?.startsWith('*') === true
  const starts: number[] = []
  let virtual = (clock[0] ?? 0) - 1
  for (const [index, now] of clock.entries()) {
    const ahead = now - virtual
    let isStarted = (isWild || ahead === 1 || Math.abs(ahead) > 180) && matches(now)
    if (Math.abs(ahead) > 180) virtual = now
    while (virtual < now) {
      virtual += 1
      isStarted ||= !isWild && matches(virtual)
    }
    if (isStarted) starts.push(index)
  }
  return starts
}
