// The parts that HTTP schemas need. Importing them from the index would load the parser into every command.
export { portTypes } from './manifest/manifest.ts'
export { fromJson, parseGivenParameters, givenParametersSchema } from './parameters/parameter-value.ts'
export {
  catchUpKinds,
  scheduleSettingFields,
  scheduleSettingsWithDefaults,
} from './schedule/schedule-settings.ts'
export { scheduleSpecSchema, scheduleWhenSchema } from './schedule/schedule-spec.ts'
