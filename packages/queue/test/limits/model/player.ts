/** Takes the steps of a scenario on a subject, and tells the reference model what happens. */
import { randomUUID } from 'node:crypto'
import { isOpen, isWaiting, type Call, type Run } from './facts.ts'
import { ReferenceModel, type Start } from './reference-model.ts'
import { filler, retryDelay, type CallSpec, type Scenario, type Step } from './scenario.ts'
import { Firings } from './schedule-rules.ts'
import type { Report, Session, Subject } from './subject.ts'

const pollMs = 15
const choose = <Item>(items: readonly Item[], pick: number): Item | undefined => items[pick % items.length]

export class Player {
  readonly trace: string[] = []
  /** A worker stood still or gave up a lease, so the machine was too busy for the short leases. */
  wasStarved = false
  readonly #scenario: Scenario
  readonly #idPrefix = randomUUID()
  readonly #stopping = new Set<string>()
  readonly #calling = new Set<string>()
  readonly #firings = new Firings()
  readonly #frozenBy = new Set<string>()
  /** A call that shares its id is watched only after its run, so that the test can distinguish a skipped call from a wrong result. */
  readonly #lateWatches = new Map<Call, () => void>()
  #session: Session
  #model: ReferenceModel
  #workerCount = 0
  #beganAt = 0
  #lastEventAt = 0
  #areFillersGated = false
  #isClosed = false

  constructor(scenario: Scenario) {
    this.#scenario = scenario
  }

  /** Resolves with the first faults, or with none. */
  async play(subject: Subject): Promise<readonly string[]> {
    this.#session = await subject.open(this.#scenario, (report) => this.#isClosed || this.#onReport(report))
    const model = (this.#model = new ReferenceModel(this.#scenario, this.#session))
    this.#beganAt = this.#session.now()
    try {
      if (this.#session.isPunctual) await this.#take({ do: 'start' })
      for (const step of this.#scenario.steps) {
        await this.#take(step)
        if (step.isHasty !== true) await this.#settle()
      }
      await this.#drain()
      const drainedAt = this.#session.now()
      if (this.#scenario.hasSchedule) await this.#until(() => this.#firings.findOwed(drainedAt))
      for (const worker of model.workers) await this.#endWorker(worker, 'stop')
      model.finish()
    } catch (error) {
      if (model.faults.length === 0) model.faults.push(`error: ${(error as Error).stack}`)
    } finally {
      this.#isClosed = true
      await this.#session.close()
    }
    return model.faults
  }

  async #take(step: Step): Promise<void> {
    const [model, session] = [this.#model, this.#session]
    const open = model.runs.filter(isOpen)
    if (step.do === 'call') {
      for (const spec of step.calls) {
        await this.#call(spec)
        if (step.gap > 0) await session.pass(step.gap * 1_000)
      }
    } else if (step.do === 'release') {
      const limited = open.filter(({ call }) => call.task !== filler.task)
      if (open.length > 0) this.#release(choose(limited, step.pick) ?? open[0])
    } else if (step.do === 'call from handler') {
      const run = choose(
        open.filter(({ call }) => call.limits.unique && call.isGated),
        step.pick,
      )
      if (run !== undefined) await this.#call({ ...filler, task: run.call.task, key: run.call.key }, run)
    } else if (step.do === 'revoke') {
      const call = choose(
        model.calls.filter(({ answer, revocation }) => !answer && !revocation),
        step.pick,
      )
      if (call !== undefined) await this.#revoke(call)
    } else if (step.do === 'pause') {
      await session.pass(step.seconds * 1_000)
    } else if (step.do === 'fill') {
      // There are enough for every slot and the whole prefetch, so later calls stay in the broker.
      this.#areFillersGated = true
      for (let count = model.workers.size * this.#scenario.slots * 3; count > 0; count--)
        await this.#call(filler)
    } else if (step.do === 'unfill') {
      this.#areFillersGated = false
      for (const run of open) if (run.call.task === filler.task) this.#release(run)
    } else if (step.do === 'wipe') {
      this.#note('the limit store is wiped')
      model.isWiped = true
      await session.wipe()
    } else if (step.do === 'start') {
      if (model.workers.size === this.#scenario.maxWorkers) return
      const worker = `w${this.#workerCount++}`
      this.#note(`${worker} starts`)
      model.addWorker(worker, session.now())
      await this.#await(`${worker} must start`, session.start(worker))
    } else if (model.workers.size > 0 && 'pick' in step) {
      await this.#endWorker(choose([...model.workers], step.pick), step.do)
    }
  }

  async #call(spec: CallSpec, holder?: Run): Promise<void> {
    const session = this.#session
    const call = this.#model.call(spec, session.now(), holder?.call)
    const { id, task, key, urgency, retries, fails } = call
    const priority = 3 * (this.#scenario.broker === 'Redis' ? 2 - urgency : urgency)
    const earlier = this.#model.calls.findLast((other) => other !== call && this.#canLendId(other, spec))
    call.taskId = earlier?.taskId ?? `${this.#idPrefix}.${id}`
    const frozenUntil = spec.freezes && session.now() + spec.freezes * 1_000
    const message = { task, key, id, priority, frozenUntil, taskId: call.taskId }
    const caller = holder?.token ?? (spec.isUndeclared ? 'a stranger' : 'the test')
    const plan = `${retries > 0 ? `, retries ${retries}` : ''}${fails ? ', fails' : ''}${earlier ? `, with the id of ${earlier.id}` : ''}`
    if (spec !== filler) this.#note(`${caller} calls ${id} = ${task}(${key}), urgency ${urgency}${plan}`)
    let result = session.app.result(call.taskId)
    if (holder === undefined) result = await session.call(message, spec.isUndeclared)
    else {
      this.#calling.add(holder.token)
      session.command(holder.worker, { token: holder.token, do: 'call', call: message })
      await this.#until(() => (this.#calling.size > 0 ? [`${holder.token} must make its call`] : []))
    }
    call.madeTo = session.now()
    if (spec.reuses === 'previous') this.#lateWatches.set(call, () => session.watch(id, result))
    else session.watch(id, result)
    while (session.now() < frozenUntil && !this.#frozenBy.has(id)) await session.pass(pollMs)
  }

  /** A revocation covers all calls of an id, so in general only one of them is open at a time. */
  #canLendId({ taskId }: Call, { reuses }: CallSpec): boolean {
    if (reuses !== 'ended') return reuses === 'previous'
    return this.#model.calls.every((each) => each.taskId !== taskId || each.answer !== undefined)
  }

  #release(run: Run): void {
    const { call, token, worker } = run
    const outcome = run.retries < call.retries ? 'retry' : call.fails ? 'fail' : 'succeed'
    this.#note(`${token} is told to ${outcome}`, call)
    this.#model.end(run, outcome, this.#session.now())
    this.#session.command(worker, { token, do: outcome, countdown: retryDelay })
    this.#lateWatches.get(call)?.()
    this.#lateWatches.delete(call)
  }

  async #revoke(call: Call): Promise<void> {
    call.revocation = 'raced'
    await this.#session.app.result(call.taskId).revoke()
    await this.#await('the workers must answer a ping', this.#session.hearFrom([...this.#model.workers]))
    this.#model.confirmRevocation(call)
    this.#note(`${call.id} is revoked (${call.revocation})`)
  }

  async #endWorker(worker: string, how: 'stop' | 'abort' | 'kill'): Promise<void> {
    const model = this.#model
    this.#note(`${worker}: ${how}`)
    if (how !== 'stop') model.loseWorker(worker, this.#session.now())
    if (how !== 'stop') this.#firings.lost.add(worker)
    const ended = this.#session.end(worker, how)
    this.#stopping.add(worker)
    for (const run of model.runs) if (run.worker === worker && isOpen(run)) this.#release(run)
    await this.#await(`${worker} must end`, ended)
    model.workers.delete(worker)
    this.#note(`${worker} has ended`)
  }

  /** Waits until the workers owe nothing, and every call that waits is in its line. */
  async #settle(): Promise<void> {
    const [model, session] = [this.#model, this.#session]
    const countWaiting = (): number => model.calls.filter(isWaiting).length
    await session.pass(0)
    await this.#until(async () => {
      const owed = model.findOwed(session.now())
      if (owed.length > 0 || !model.hasRoom || model.isWiped) return owed
      const [events, waiting] = [this.trace.length, countWaiting()]
      const limited = await session.countLimited()
      if (limited < waiting || this.trace.length > events)
        return [`${waiting} calls must wait in lines, but ${limited} do`]
      model.file(session.now())
      return []
    })
  }

  /** Releases one run at a time, so that the rest of each line is seen to start in its order. */
  async #drain(): Promise<void> {
    const model = this.#model
    this.#note('the test releases the remaining runs')
    await this.#take({ do: 'start' })
    await this.#take({ do: 'unfill' })
    const findUnanswered = (): Call[] => model.calls.filter(({ answer }) => answer === undefined)
    while (findUnanswered().length > 0 || model.runs.some(isOpen)) {
      await this.#take({ do: 'release', pick: 0 })
      await this.#settle()
      await this.#until(() =>
        model.runs.some(isOpen) ? [] : findUnanswered().map(({ id }) => `${id} must end`),
      )
    }
  }

  async #await(what: string, work: Promise<void>): Promise<void> {
    let isDone = false
    const watched = work.finally(() => (isDone = true))
    watched.catch(() => undefined)
    await this.#session.pass(0)
    await this.#until(() => (isDone ? [] : [what]))
    await watched
  }

  /** Throws at the first fault. It is a fault if something is owed and nothing happens. */
  async #until(findOwed: () => readonly string[] | Promise<readonly string[]>): Promise<void> {
    const [{ faults, isWiped }, session] = [this.#model, this.#session]
    // The longer a call has waited, the later its copy comes back after a wipe.
    const patienceMs = session.patienceMs * (isWiped ? 3 : 1)
    for (const since = session.now(); ; await session.pass(pollMs)) {
      const owed = await findOwed()
      if (owed.length > 0 && session.now() - Math.max(since, this.#lastEventAt) > patienceMs)
        faults.push(`progress: ${owed.join('; ')}`)
      if (faults.length > 0) throw new Error(faults[0])
      if (owed.length === 0) return
    }
  }

  #onReport(report: Report): void {
    const model = this.#model
    if (report.event === 'start') {
      const run = model.start(report as Report & Start)
      const { call, token, retries, worker } = run
      this.#note(`${token} starts${retries > 0 ? `, retry ${retries}` : ''}`, call)
      const isGated = call.task === filler.task ? this.#areFillersGated : call.isGated
      if (isOpen(run) && (!isGated || this.#stopping.has(worker))) this.#release(run)
    } else if (report.event === 'answer') {
      const call = model.calls.find(({ id }) => id === report.id)
      this.#note(`${call.id} ends with ${report.token ?? 'a revocation'}`, call)
      model.answer(call, report.token, report.isFailure)
    } else if (report.event === 'aborted') {
      const run = model.runs.find(({ token }) => token === report.token)
      this.#calling.delete(run.token)
      if (run.outcome === 'lost') return
      this.#note(`${run.token} is aborted by its worker`)
      this.wasStarved ||= !model.isWiped
      model.end(run, 'lost', this.#session.now())
    } else if (report.event === 'fired') {
      model.faults.push(...this.#firings.note(report))
    } else if (report.event === 'returned') {
      this.#note(`${report.id} is sent to the end of its queue`)
      model.sendBack(report.id)
    } else if (report.event === 'frozen') {
      this.#frozenBy.add(report.id)
      this.#note(`${report.worker} freezes with ${report.id}`)
    } else if (report.event === 'called') this.#calling.delete(report.token)
    else if (report.event === 'crashed') model.faults.push(`crash: a worker exited with ${report.code}`)
    else if (!/"task_name":|"task failed/.test(report.line ?? '')) {
      this.wasStarved ||= report.event === 'stalled'
      this.trace.push(
        `        ${report.line?.trim().slice(0, 400) ?? `a worker stood still for ${report.ms} ms`}`,
      )
    }
  }

  /** Fillers are left out of the trace, which they would swamp. */
  #note(text: string, call?: Call): void {
    this.#lastEventAt = this.#session.now()
    if (call?.task !== filler.task)
      this.trace.push(`${String(this.#lastEventAt - this.#beganAt).padStart(7)} ${text}`)
  }
}
