import type { Locator, Page } from 'playwright-core'
import { operatorNamed } from '../editor.ts'

type Role = Parameters<Page['getByRole']>[0]
type Scope = Page | Locator

/** Uses the console by the labels that a tutorial names, and records each label that it has met. */
export class Reader {
  readonly page: Page
  readonly dialog: Locator
  readonly met = new Set<string>()

  constructor(page: Page) {
    this.page = page
    this.dialog = page.getByRole('dialog')
  }

  find(role: Role, name: string, within: Scope = this.page): Promise<Locator> {
    return this.#meet(name, within.getByRole(role, { name, exact: true }))
  }

  findOperator(title: string): Promise<Locator> {
    return this.#meet(title, operatorNamed(this.page, title))
  }

  async click(role: Role, name: string, within?: Scope): Promise<void> {
    await (await this.find(role, name, within)).click()
  }

  press(name: string, within?: Scope): Promise<void> {
    return this.click('button', name, within)
  }

  /** Clicks a control whose accessible name has more than its label, such as a description. */
  async pick(role: Role, label: string, within: Scope = this.page): Promise<void> {
    const has = this.page.getByText(label, { exact: true })
    await (await this.#meet(label, within.getByRole(role).filter({ has }))).click()
  }

  open(section: string): Promise<void> {
    return this.click('link', section, this.page.getByRole('navigation', { name: 'Pages', exact: true }))
  }

  async select(operator: string): Promise<void> {
    await (await this.findOperator(operator)).getByText(operator, { exact: true }).click()
  }

  async fill(field: string, text: string, within?: Scope): Promise<void> {
    await (await this.find('textbox', field, within)).fill(text)
  }

  /** Sets a drop-down list of the open dialog. Its accessible name starts with the current value. */
  async choose(field: string, option: string): Promise<void> {
    await this.dialog.locator('option', { hasText: option }).first().waitFor({ state: 'attached' })
    const list = await this.#meet(field, this.dialog.getByRole('button', { name: new RegExp(`${field}$`) }))
    await list.click()
    await this.page.getByRole('listbox').getByRole('option', { name: option }).first().click()
    await this.page.getByRole('listbox').waitFor({ state: 'detached' })
  }

  async confirm(name: string): Promise<void> {
    await this.press(name, this.dialog)
    await this.dialog.waitFor({ state: 'detached' })
  }

  async #meet(label: string, control: Locator): Promise<Locator> {
    await control.waitFor()
    this.met.add(label)
    return control
  }
}
