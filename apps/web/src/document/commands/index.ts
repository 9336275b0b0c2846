export { addOperator } from './add-operator.ts'
export { connect, disconnect } from './connect.ts'
export { addedOperators } from './operator-ids.ts'
export { moveOperators, placeOperators } from './place-operators.ts'
export { removeOperators } from './remove-operators.ts'
export { renameOperator, renamingFault } from './rename-operator.ts'
export {
  keepView,
  readKey,
  setAfter,
  setKey,
  setMaxActiveRuns,
  setName,
  setSchedule,
  setScheduleKey,
  setSection,
  viewOf,
} from './set-document.ts'
export { type OperatorSetting, setParam, setSetting } from './set-params.ts'
export { setPorts } from './set-ports.ts'
export { pasteFragment } from './paste.ts'
