export { addOperator, type NewOperator } from './add-operator.ts'
export { connect, type Connection, disconnect } from './connect.ts'
export { addedOperators, newOperatorId } from './operator-ids.ts'
export { type Move, moveOperators, placeOperators } from './place-operators.ts'
export { removeOperators } from './remove-operators.ts'
export { renameOperator, type Renaming, renamingFault } from './rename-operator.ts'
export {
  keepView,
  setKey,
  setMaxActiveRuns,
  setName,
  setSchedule,
  type View,
  viewOf,
} from './set-document.ts'
export {
  type OperatorSetting,
  type ParamChange,
  setParam,
  type SettingChange,
  setSetting,
} from './set-params.ts'
export { pasteFragment, type Pasting } from './paste.ts'
