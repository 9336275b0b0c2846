/**
 * Signatures: calls that are not made yet, and what they compose to. Values: every method returns a new signature.
 *
 *   chain(add.s(2, 2), add.s(4))              one after the other, each with the result of the one before
 *   group(add.s(1, 1), add.s(2, 2))           side by side
 *   chord([add.s(1, 1), add.s(2, 2)], sum.s())   side by side, then the body with the list of their results
 */
import {
  chainNode,
  chainOf,
  chordNode,
  groupNode,
  headerOf,
  immutableNode,
  link,
  linkError,
  linkErrorWithHeader,
  markSettled,
  markTakesFailure,
  takesFailure as isMarked,
  mergedOptions,
  nodeFromDict,
  nodeToDict,
  pipe,
  stampNode,
  taskNode,
  withArguments,
  withOptions,
  type Node,
  type SignatureDict,
  type SignatureOptions,
  type StampingVisitor,
  type Stamps,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import { asArguments, type Sendable, type SendableKwargs } from '../app/sendable.ts'
import { callSettings, type CallSettings } from './call-settings.ts'

/** Any signature, whatever it takes and gives. */
export type AnySignature = Signature<never, unknown>

/** What a signature gives. */
export type ResultOf<S> = S extends Signature<never, infer Result> ? Result : never

/** What a group gives: the results of its members, with those of groups among them in their place. */
type Results<
  Members extends readonly unknown[],
  Before extends readonly unknown[] = [],
> = Members extends readonly [infer First, ...infer Rest]
  ? Results<Rest, [...Before, ...MemberResults<First>]>
  : Members extends readonly []
    ? Before
    : [...Before, ...MemberResults<Members[number]>[number][]]

type MemberResults<Member> =
  Member extends GroupSignature<never, infer Results> ? Results : [ResultOf<Member>]

/** What a chain gives that ends in this step: a group of one is that one there. */
type LastResult<Last> =
  Last extends GroupSignature<never, infer Results>
    ? Results extends readonly [infer Only]
      ? Only
      : Results
    : ResultOf<Last>

/**
 * A call that is not made yet: `Args` is what is still to be given, before the arguments it has; `Result` what it gives.
 */
export class Signature<in Args extends readonly unknown[] = readonly [], out Result = unknown> {
  /** For the compiler only. */
  declare readonly signatureOf?: (...args: Args) => Result
  readonly #node: Node

  private constructor(node: Node) {
    this.#node = node
  }

  static ofNode<Args extends readonly unknown[], Result>(node: Node): Signature<Args, Result> {
    return new Signature(node)
  }

  /** The node of the canvas algebra. */
  get node(): Node {
    return this.#node
  }

  /** The name of the task; `celery.chain`, `celery.group` or `celery.chord` for a composite. */
  get task(): string {
    return this.#node.kind === 'task' ? this.#node.task : `celery.${this.#node.kind}`
  }

  get options(): SignatureOptions {
    return this.#node.options
  }

  /** The id of the task, once it has one. */
  get id(): string | null {
    return this.#node.options.task_id ?? null
  }

  /** The signature as Celery's dict: what crosses the wire. */
  toJSON(): SignatureDict {
    return nodeToDict(this.#node)
  }

  /**
   * With other options: `queue`, `priority`, `countdown` (seconds), `timeLimit`, …
   * @throws AppError CONFIG_INVALID for what is no option, or no value for it
   */
  set(options: CallSettings): this {
    const settings = callSettings(options, this.#node.options.stamped_headers ?? [])
    return this.#with(this.#keepMark(withOptions(this.#node, settings)))
  }

  /** With more arguments, before those it has, keyword arguments and options. */
  clone(
    call: { args?: readonly TaskValue[]; kwargs?: TaskObject; options?: CallSettings } = {},
  ): AnySignature {
    const node = withArguments(this.#node, call.args ?? [], call.kwargs ?? {})
    const settings = callSettings(call.options ?? {}, node.options.stamped_headers ?? [])
    return new Signature(this.#keepMark({ ...node, options: mergedOptions(node.options, settings) }))
  }

  /** New headers replace the old ones, but an errback still takes the failure. */
  #keepMark(node: Node): Node {
    return isMarked(this.#node.options.headers) ? markTakesFailure(node) : node
  }

  /** Takes no arguments from its caller: in a chain it is called without the result of the step before. */
  immutable(): Signature<readonly [], Result> {
    return new Signature(immutableNode(this.#node))
  }

  /** Calls `callback` with the result. */
  link(callback: Signature<readonly [Result], unknown>): this {
    return this.#with(link(this.#node, callback.toJSON()))
  }

  /**
   * Calls `errback` when this fails, with the id of the task that failed. For a chord: when the body fails, or does not
   * run because of its header; with `header`, also for each header member that fails. With `takesFailure`, an errback that
   * this program does not declare gets `(request, exception, traceback)` instead of the id.
   */
  onError(errback: AnySignature, { header = false, takesFailure = false } = {}): this {
    const dict = takesFailure ? nodeToDict(markTakesFailure(errback.node)) : errback.toJSON()
    return this.#with((header ? linkErrorWithHeader : linkError)(this.#node, dict))
  }

  /** Celery's `|`: `next` is called with the result. A group before `next` makes a chord of both. */
  pipe<Next>(next: Signature<readonly [Result], Next>): Signature<Args, Next> {
    return new Signature(pipe(this.#node, next.node))
  }

  /** Puts stamps on every task, callback and errback. */
  stamp(stamps: Stamps | StampingVisitor, { append = false } = {}): this {
    const visitor = isVisitor(stamps) ? stamps : null
    return this.#with(stampNode(this.#node, { visitor, append }, isVisitor(stamps) ? {} : stamps))
  }

  /** The same signature with a changed node: what it takes and gives has not changed. */
  #with(node: Node): this {
    return new Signature<Args, Result>(node) as this
  }
}

/** For the compiler only: tells a group from all else that gives a list. */
declare const groupResults: unique symbol

/** Signatures that run side by side, as one: within another group its members are members of that. */
export interface GroupSignature<
  in Args extends readonly unknown[],
  out Results extends readonly unknown[],
> extends Signature<Args, Results> {
  readonly [groupResults]: Results
  immutable(): GroupSignature<readonly [], Results>
}

/** JavaScript callers can pass anything, and Python's habit is to pass a list. */
const toNodes = (kind: 'chain' | 'group' | 'chord', members: readonly (AnySignature | undefined)[]): Node[] =>
  members.map((member, index) => {
    if (member?.node !== undefined) return member.node
    const advice =
      Array.isArray(member) && kind !== 'chord'
        ? `to pass an array, write ${kind}(...list)`
        : 'make one with task.s()'
    throw new AppError('CONFIG_INVALID', `member ${index + 1} of the ${kind} is not a signature; ${advice}`)
  })

const isVisitor = (stamps: Stamps | StampingVisitor): stamps is StampingVisitor =>
  'onSignature' in stamps && typeof stamps.onSignature === 'function'

/**
 * A call of the task of this name, with arguments that follow those that the caller gives.
 * @throws AppError CONFIG_INVALID for what is no option, or no value for it
 */
export function signature<Args extends readonly unknown[] = never, Result = unknown>(
  task: string,
  args: readonly Sendable[] = [],
  kwargs: SendableKwargs = {},
  options: CallSettings = {},
): Signature<Args, Result> {
  return Signature.ofNode(taskNode(task, { ...asArguments(args, kwargs), options: callSettings(options) }))
}

/**
 * The signature that a dict stands for, as it came over the wire.
 *
 * @throws AppError TASK_CANVAS_INVALID, with the path of what is no signature.
 */
export const signatureFromDict = (dict: TaskValue): AnySignature => Signature.ofNode(nodeFromDict(dict))

/**
 * Signatures that run one after the other, each with the result of the one before. Nested chains become one; a group that
 * something follows becomes a chord.
 */
export function chain<Args extends readonly unknown[], Last extends AnySignature>(
  ...steps: readonly [Signature<Args, unknown>, ...AnySignature[], Last]
): Signature<Args, LastResult<Last>>
export function chain<Args extends readonly unknown[], Result>(
  only: Signature<Args, Result>,
): Signature<Args, Result>
export function chain(...steps: readonly AnySignature[]): AnySignature
export function chain(...steps: readonly AnySignature[]): AnySignature {
  const [only] = steps
  const nodes = toNodes('chain', steps)
  return Signature.ofNode(steps.length === 1 && only !== undefined ? chainNode(nodes) : chainOf(nodes))
}

/** Signatures that run side by side. */
export function group<const Members extends readonly AnySignature[]>(
  ...members: Members
): GroupSignature<never, Results<Members>> {
  const node = groupNode(toNodes('group', members))
  return Signature.ofNode<never, Results<Members>>(node) as GroupSignature<never, Results<Members>>
}

/** The outcome of a member of a chord with `settled: true`, in the form of `Promise.allSettled`. */
export type Settled<Value> =
  | { status: 'fulfilled'; value: Value }
  | { status: 'rejected'; reason: { type: string; message: string } }

type AllSettled<Values> = { [Index in keyof Values]: Settled<Values[Index]> }

/** With `settled`, the body also runs after failures, and gets the outcome of each member. */
export function chord<const Members extends readonly AnySignature[], Result>(
  header: Members,
  body: Signature<readonly [AllSettled<Results<Members>>], Result>,
  options: { readonly settled: true },
): Signature<never, Result>
export function chord<Members extends readonly unknown[], Result>(
  header: Signature<never, Members>,
  body: Signature<readonly [AllSettled<Members>], Result>,
  options: { readonly settled: true },
): Signature<never, Result>
/** Signatures that run side by side, and a body that is called with the list of their results when all have succeeded. */
export function chord<const Members extends readonly AnySignature[], Result>(
  header: Members,
  body: Signature<readonly [Results<Members>], Result>,
): Signature<never, Result>
export function chord<Members extends readonly unknown[], Result>(
  header: Signature<never, Members>,
  body: Signature<readonly [Members], Result>,
): Signature<never, Result>
export function chord<Result>(
  header: readonly AnySignature[] | AnySignature,
  body: Signature<never, Result>,
  options?: { readonly settled: true },
): Signature<never, Result> {
  const nodes = header instanceof Signature ? headerOf(header.node) : toNodes('chord', header)
  return Signature.ofNode(chordNode(nodes, options?.settled ? markSettled(body.node) : body.node))
}

/** One task that calls `task` with each item in turn, and gives the list of results. */
export const map = <Item extends TaskValue, Result>(
  task: Signature<readonly [Item], Result>,
  items: readonly Item[],
): Signature<readonly [], Result[]> => sequence('celery.map', task, items)

/** As {@link map}, but each item is a list of arguments. */
export const starmap = <Args extends readonly TaskValue[], Result>(
  task: Signature<Args, Result>,
  items: readonly Args[],
): Signature<readonly [], Result[]> => sequence('celery.starmap', task, items)

/** Parts of `items`, each of `size` lists of arguments, as a group of {@link starmap}s. */
export const chunks = <Args extends readonly TaskValue[], Result>(
  task: Signature<Args, Result>,
  items: readonly Args[],
  size: number,
): Signature<readonly [], Result[][]> =>
  Signature.ofNode(
    taskNode('celery.chunks', { kwargs: { task: task.toJSON(), it: items, n: size }, immutable: true }),
  )

const sequence = <Result>(
  name: string,
  task: Signature<never, unknown>,
  items: readonly TaskValue[],
): Signature<readonly [], Result[]> =>
  Signature.ofNode(taskNode(name, { kwargs: { task: task.toJSON(), it: items }, immutable: true }))
