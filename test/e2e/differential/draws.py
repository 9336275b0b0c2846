"""Draws values, frames and changes as Python source, so that a failure shows how to repeat it."""

SCALARS = {
    "whole float": lambda r: repr(float(r.randint(-3, 3))),
    "float": lambda r: repr(r.uniform(-1, 1) * 10 ** r.randint(-30, 30)),
    "edge float": lambda r: r.choice(["-0.0", "1e16", "1e21", "5e-324", "2.0**53"]),
    "integer": lambda r: repr(r.randint(-1000, 1000)),
    "long integer": lambda r: repr(r.choice([1, -1]) * (r.randrange(2**53, 2**63) | 1)),
    "huge integer": lambda r: repr(r.randrange(2**64, 2**100) | 1),
    "text": lambda r: repr(
        "".join(r.choices("aZ 1.'\"\\\n\t:#é中😀", k=r.randint(0, 8)))
    ),
    "lookalike": lambda r: repr(
        r.choice(["1.0", "007", "no", "null", "1e3", "2026-01-31"])
    ),
    "constant": lambda r: r.choice(["None", "True", "False"]),
}
ZONES = [
    "None",
    "dt.UTC",
    "ZoneInfo('Europe/Berlin')",
    "dt.timezone(dt.timedelta(minutes=-210))",
]
# Each of these must arrive as it is, or be refused with its line.
UNUSUAL = [
    "{1, 2}",
    "b'bytes'",
    "1j",
    "{7: 1, '7': 2}",
    "{(1, 'a'): 1}",
    "Decimal('1.10')",
    "float('inf')",
    "float('nan')",
    "dt.time(6, 30)",
    "object",
]


def draw_date(r):
    return f"dt.date({r.randint(1900, 2100)}, {r.randint(1, 12)}, {r.randint(1, 28)})"


def draw_time(r, zone):
    return f"dt.datetime(2026, {r.randint(1, 12)}, 9, {r.randint(0, 23)}, 5, 7, {r.randrange(1, 10**6, 2)}, {zone})"


def draw_leaves(r):
    """One value of each kind, so that no seed misses a kind."""
    return [
        *(draw(r) for draw in SCALARS.values()),
        draw_date(r),
        *(draw_time(r, zone) for zone in ZONES),
    ]


def draw_containers(r, depth):
    def inner():
        return r.choice(
            draw_containers(r, depth - 1)
            if depth and r.random() < 0.5
            else draw_leaves(r)
        )

    def mapping(keys):
        return "{" + ", ".join(f"{key}: {inner()}" for key in keys) + "}"

    return [
        f"[{', '.join(inner() for _ in range(r.randint(0, 3)))}]",
        f"({''.join(inner() + ', ' for _ in range(r.randint(0, 3)))})",
        # PostgreSQL sorts keys by their length, and JavaScript puts those first that look like integers.
        mapping(["'zebra'", *r.sample(["'b'", "'a'", "''", "'a.b'", "'$ref'"], 2)]),
        mapping(["'10'", *r.sample(["'2'", "'x'"], 2)]),
        mapping(r.sample(range(-2, 9), 2)),
        mapping(r.sample(["True", "None", "2.5", draw_date(r), "7", "'8'"], 3)),
    ]


def draw_values(r):
    plain = ["{'zebra': 1, 'b': 2, 'a': 3}", "{'10': 1, '2': 2}", "{1: 2}"]
    return [
        *plain,
        *draw_leaves(r),
        *draw_leaves(r),
        *(each for depth in (0, 0, 1, 2) for each in draw_containers(r, depth)),
    ]


DAYS = ["'2026-03-29 00:30'", "'1969-12-31 23:59'", "'2026-10-25 12:00'"]
# A dtype, and the cells that it is filled from. A column has each of its cells at least once.
COLUMNS = {
    "int64": ("'int64'", [0, -7, 2**53 + 1]),
    "float64": ("'float64'", [1.0, -0.0, 0.1, "np.nan", "np.inf"]),
    "whole": ("'float64'", [1.0, 2.0]),
    "bool": ("'bool'", [True, False]),
    "str": ("None", ["'a'", "''", "'007'", "'é😀'", None]),
    "Int64": ("'Int64'", [1, 2**53 + 1, None]),
    "boolean": ("'boolean'", [True, False, None]),
    "time": ("'datetime64[us]'", [*DAYS, None]),
    "zoned": ("'datetime64[us, Europe/Berlin]'", [*DAYS, None]),
    "date": ("object", ["dt.date(2026, 1, 31)", "dt.date(1900, 1, 1)", None]),
    "decimal": ("object", ["Decimal('1.10')", "Decimal('-20.05')", None]),
    "ordered": (
        "pd.CategoricalDtype(['low', 'mid', 'high', 'unused'], True)",
        ["'low'", "'mid'", "'high'", None],
    ),
    "category": ("pd.CategoricalDtype([30, 10, 20])", [10, 30]),
    "bins": (
        "pd.CategoricalDtype(pd.interval_range(0, 3), True)",
        ["pd.Interval(0, 1)", "pd.Interval(2, 3)"],
    ),
    "period": ("'period[M]'", ["'2026-01'", "'1999-12'", None]),
    "lists": ("object", [[1, 2], [], [3], None]),
    "dicts": ("object", [{"b": 1, "a": [1.0]}, {"c": "x"}, None]),
}
# Only `frames="pandas"` promises to keep these.
EXACT_COLUMNS = {
    "int8": ("'int8'", [-128, 127]),
    "uint64": ("'uint64'", [0, 2**64 - 1]),
    "float32": ("'float32'", [0.1, "np.nan"]),
    "full_Int32": ("'Int32'", [1, 2]),
    "Float64": ("'Float64'", [1.5, None]),
    "string": ("'string'", ["'a'", None]),
    "objects": ("object", ["'a'", None, "np.nan"]),
    "arrow": ("'int64[pyarrow]'", [1, None]),
    "seconds": ("'datetime64[s]'", DAYS),
    "nanoseconds": ("'datetime64[ns]'", ["'2026-01-01 00:00:00.000000001'", None]),
    "duration": ("'timedelta64[ns]'", ["'1 day'", "'-3ns'", None]),
    "interval": ("None", ["pd.Interval(0.5, 1)", "pd.Interval(1, 2.5)"]),
    "scales": ("object", ["Decimal('1.1')", "Decimal('2.500')"]),
    "bytes": ("object", [b"\xff", b"", None]),
    "tuples": ("object", [(1, "a"), (), (2.0,)]),
    "mixed": ("object", [1, 1.0, "'1'", None]),
    "arrays": ("object", ["np.array([1.0, 2.0])", "np.array([3.0])"]),
    "sparse": ("pd.SparseDtype('float64', 0.0)", [0.0, 1.5]),
}
ROWS = 6
INDEXES = [
    lambda r: f"pd.RangeIndex({ROWS})",
    lambda r: f"pd.RangeIndex(10, {10 + 2 * ROWS}, 2)",
    lambda r: f"pd.Index({r.sample(range(100), ROWS)})",
    lambda r: f"pd.Index({r.choices(range(3), k=ROWS)})",
    lambda r: f"pd.Index({r.sample(range(100), ROWS)}, name='id')",
    lambda r: (
        f"pd.MultiIndex.from_product([['b', 'a'], {r.sample(range(9), ROWS // 2)}], names=['shop', 'week'])"
    ),
    lambda r: f"pd.Index({r.sample('abcdefgh', ROWS)})",
    lambda r: f"pd.date_range({draw_date(r)}, periods={ROWS}, unit='us')",
]
EXACT_INDEXES = [
    lambda r: (
        f"pd.date_range('2026-03-29', periods={ROWS}, freq='h', tz='Europe/Berlin', name='at')"
    ),
    lambda r: f"pd.period_range({draw_date(r)}, periods={ROWS}, freq='Q')",
    lambda r: f"pd.timedelta_range(0, periods={ROWS})",
    lambda r: f"pd.interval_range(0, {ROWS})",
    lambda r: f"pd.CategoricalIndex({r.choices('ab', k=ROWS)}, ['c', 'b', 'a'], True)",
    lambda r: f"pd.Index({[r.random() for _ in range(ROWS)]})",
    lambda r: f"pd.MultiIndex.from_product([[2, 1], {r.sample('abcd', ROWS // 2)}])",
    lambda r: f"pd.RangeIndex({ROWS}, name='whole')",
]
CHANGES = [
    "rows",
    "rows.iloc[::-1]",
    "rows.iloc[1:]",
    "rows.sample(frac=1, random_state=3)",
    "rows.sort_index(kind='stable')",
    "pd.concat([rows, rows.head(2)])",
    "rows.iloc[:, ::-1]",
]
EXACT_CHANGES = [
    "rows.head(0)",
    "rows.iloc[:, :0]",
    "rows.set_axis(range(rows.shape[1]), axis=1)",
    "pd.concat({'sum': rows}, axis=1)",
]
DISTURBANCES = [
    "setattr(decimal.getcontext(), 'prec', 3)",
    "os.environ.update(DISTURBED='yes')",
    "(os.environ.update(TZ='Asia/Kathmandu'), time.tzset())",
    "np.seterr(divide='raise')",
    "np.set_printoptions(precision=2)",
    "pd.set_option('display.precision', 2)",
    "sklearn.set_config(transform_output='pandas')",
    "warnings.filterwarnings('error', 'disturbed')",
    "sys.setrecursionlimit(4321)",
    "NOTES.append(1)",
    "patch_library()",
]


def deal(r, cards, count):
    """Draws every card before it repeats one."""
    return [card for _ in range(count) for card in r.sample(cards, len(cards))][:count]


def draw_frames(r, is_exact):
    """A frame for each kind of index. Together they have every dtype."""
    columns = COLUMNS | (EXACT_COLUMNS if is_exact else {})
    indexes = INDEXES + (EXACT_INDEXES if is_exact else [])
    names = deal(r, list(columns), 6 * len(indexes))

    def draw_column(name):
        dtype, cells = columns[name]
        return f"{name!r}: pd.Series([{', '.join(map(str, deal(r, cells, ROWS)))}], dtype={dtype})"

    return [
        f"pd.DataFrame({{{', '.join(map(draw_column, dict.fromkeys(names[at :: len(indexes)])))}}}).set_axis({index(r)})"
        for at, index in enumerate(r.sample(indexes, len(indexes)))
    ]
