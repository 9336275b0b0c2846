import pytest

from celeriac.errors import AlgorithmNotFound
from celeriac.runtime.extras import import_extra


@pytest.mark.parametrize(
    ("error", "remedy"),
    [
        (OSError("libgomp.so.1: cannot open shared object file"), "apt install libgomp1"),
        (OSError("dlopen(lib_lightgbm.dylib): Library not loaded: @rpath/libomp.dylib"), "brew install libomp"),
        (ValueError("XGBoost Library could not be loaded: @rpath/libomp.dylib"), "brew install libomp"),
    ],
)
def test_a_library_without_openmp_names_the_command_that_installs_it(error, remedy, tmp_path, monkeypatch):
    (tmp_path / "needs_openmp.py").write_text(f"raise {error!r}")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(AlgorithmNotFound, match=remedy):
        import_extra("needs_openmp")
