/** Schedulers miss a worker after four intervals, so an idle one that died is missed within two minutes. */
const longestIntervalS = 30
const longestRecountS = 300

/** Gives the seconds between the heartbeats of an idle worker. A fleet of n then sends about √n a second. */
export const idleIntervalS = (workers: number): number =>
  Math.min(longestIntervalS, Math.max(1, Math.floor(Math.sqrt(workers))))

/** Decides in which seconds a worker beats and counts its fleet. It counts ticks, so a clock that jumps does no harm. */
export class BeatPace {
  workers = 1
  #second = 0
  #beatAt = 0
  #recountAt = 1
  #told: string | null = null

  /** Lets a second pass, and tells whether to count the fleet. Young workers count often, since fleets start together. */
  tick(): boolean {
    if (++this.#second < this.#recountAt) return false
    this.#recountAt += Math.min(this.#second, longestRecountS)
    return true
  }

  /** A heartbeat is due when it was promised, or when there is news. */
  isDue(news: string): boolean {
    return this.#second >= this.#beatAt || news !== this.#told
  }

  /** An early heartbeat does not put the next one off, or all workers would beat in step after a monitor has asked them. */
  told(news: string, intervalS: number): void {
    const promised = this.#second + intervalS
    this.#beatAt = this.#beatAt > this.#second ? Math.min(this.#beatAt, promised) : promised
    this.#told = news
  }

  /** The last heartbeat may not have arrived. */
  missed(): void {
    this.#told = null
  }
}
