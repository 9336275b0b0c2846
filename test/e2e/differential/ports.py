"""The properties of ports that carry something other than a DataFrame of pandas."""

import contextlib
import tempfile

import cargo
import numpy as np
from ways import call, client, compare, compare_every_way
from witnesses import begin

from celeriac import dag, item, run_dag

SERIES = [
    "pd.Series([1.5, None], [7, 3])",
    "pd.Series([1, 2], pd.Index(['a', 'b'], name='k'), 'Int8', 'k')",
    "pd.Series(['a', 1], pd.date_range('2024-01-01', periods=2), name=('x', 1))",
    "pd.cut(pd.Series([1, 9], name=0), 2)",
]
DTYPES = ["?", "u8", "f2", ">f8", "c8", "U3", "S2", "M8[M]", "m8[s]", "O", "i2,f4"]
SHAPES = [(), (0, 2), (3,), (3, 1), (2, 3), (2, 1, 3)]
COLUMNS = [
    "pl.Series('a', [1.0, None, np.nan])",
    "pl.Series(['b', None], dtype=pl.Enum(['c', 'b']))",
    "pl.Series('a', [[1, 2], None], pl.Array(pl.Int8, 2))",
    "pl.Series('a', [{'at': dt.datetime(2024, 1, 1), 'sum': Decimal('1.50')}])",
]
FILES = [
    "write_files('run.sh', b'')",
    "write_files('模型 100%.bin', bytes(range(256)))",
    "write_files('tree', {'sidecar.json': b'1', 'a b': {'.x': b'\\r\\n', 'none': {}}})",
]
OBJECTS = [
    "TfidfVectorizer().fit(['red wine', 'white wine'])",
    "sparse.csr_matrix(np.eye(2))",
    "Length(2.5)",
]


def draw_array(r, shapes=SHAPES):
    shape, order = r.choice(shapes), r.choice("CF")
    return f"np.arange({int(np.prod(shape))}).reshape({shape}).astype('{r.choice(DTYPES)}', '{order}')"


def other_ports(r):
    loads = [
        [
            series,
            draw_array(r),
            f"{r.choice(COLUMNS)}.to_frame('x')",
            f"{r.choice(COLUMNS)}.to_frame('x').lazy().reverse()",
            r.choice(COLUMNS),
            *others,
        ]
        for series, *others in zip(r.sample(SERIES, 3), FILES, OBJECTS)
    ]

    @dag(cache=True)
    def carried():
        start = begin()
        for at, sources in enumerate(loads):
            cargo.forward(*cargo.send(sources), id=f"forward_{at}").after(start)

    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        expected = {
            f"forward_{at}": call(cargo.forward, *cargo.send(sources))[0]
            for at, sources in enumerate(loads)
        }
    for way, run in compare_every_way(carried, expected).items():
        for name, seen in expected.items():
            outputs = [run.output(name, port) for port in range(len(seen))]
            found = [cargo.describe(each.load(allow_pickle=True)) for each in outputs]
            compare(f"{way}, load() of {name}", seen, found)


def files_of_items(r):
    sources = r.sample(FILES, 2)

    @dag
    def gathered():
        cargo.look_at_files(cargo.send_files(item).for_each(sources))

    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        seen = [cargo.describe(cargo.build(source)) for source in sources]
    for run in (gathered.test(), client.run(gathered).wait(progress=False)):
        compare("files of items", seen, run.values("look_at_files")["seen"])


def arrays_of_items_and_children(r):
    source = draw_array(r, SHAPES[2:])

    @dag
    def child():
        cargo.send_array(source)

    @dag
    def parent():
        cargo.look_at_array(run_dag("child", output="send_array"), id="one")
        cargo.look_at_array(cargo.send_array(item).for_each([source] * 2), id="two")

    client.register(child)
    run, array = client.run(parent).wait(progress=False), cargo.build(source)
    both = np.ascontiguousarray(np.concatenate([array] * 2, dtype=array.dtype))
    for name, wanted in (("one", array), ("two", both)):
        compare(source, [cargo.describe(wanted)], run.values(name)["seen"])
