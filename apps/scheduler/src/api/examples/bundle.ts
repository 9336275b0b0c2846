const id = 'e012efd09baa97259ab621ac13c7d9e6423feb08be2b304c03a13548b611084b'
const files = { 'steps/clean.py': 'def run(inputs, params):\n    return inputs[0].dropna()\n' }

export const bundleExamples: Readonly<Record<string, unknown>> = {
  BundleBody: { files },
  UploadedBundle: { id, files: Object.keys(files) },
  Bundle: { id, files },
}
