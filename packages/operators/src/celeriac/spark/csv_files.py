"""CSV files as a DataFrame, with the names, types and refusals of `celeriac.tabular.reading`."""

from __future__ import annotations

import codecs
import re
from collections import defaultdict
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from ..errors import InvalidInput, InvalidParams
from ..tabular import reading
from ..tabular.reading import CsvOptions
from . import cell_types
from .lazy import F
from .parquet import exact_path, union
from .sources import first_bytes, first_rows

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame, SparkSession

# Spark knows no line numbers. A faulty file up to this size is read again by the local reader, which does.
EXPLAINED_UP_TO_BYTES = 32 << 20
# Where Java's name of an encoding is not Python's.
_CHARSETS = {
    "utf-8-sig": "utf-8",
    "utf-16-le": "utf-16le",
    "utf-16-be": "utf-16be",
    "cp932": "ms932",
    "cp949": "ms949",
    "cp950": "ms950",
    "mac-roman": "MacRoman",
}
# Spark drops quotes before it hands a cell over, so a quoted null token gets this noncharacter in front.
_QUOTED = "\ufdd1"
_ADVICE = "name the file's encoding (gb18030, latin-1, …)"


class Layout(NamedTuple):
    """What the beginning of a file says about it."""

    charset: str
    delimiter: str
    names: list[str]


class Rows(NamedTuple):
    frame: DataFrame
    kept_tokens: dict[str, list[str]]  # The null tokens that each column holds in quotes.
    has_lost_tokens: bool = False  # The file has quoted tokens that Spark could not tell from bare ones.


def read_csv(spark: SparkSession, files: Sequence[str], options: CsvOptions) -> Rows:
    """The rows of files that have one layout, in order. Raises InvalidInput."""
    try:
        layout = _layout(files[0], options)
        for file in files[1:]:
            if _layout(file, options) != layout:
                raise InvalidInput(f"{file} has different columns, delimiter or encoding from {files[0]}")
        names = [(options.rename or {}).get(name, name) for name in layout.names]
        reading.check_names(names, options)
        cells, has_lost_tokens = _cells(spark, files, layout, options)
        return _typed(first_rows(cells, options.limit), names, options)._replace(has_lost_tokens=has_lost_tokens)
    except InvalidInput:
        if len(files) == 1 and len(content := first_bytes(files[0], EXPLAINED_UP_TO_BYTES)) < EXPLAINED_UP_TO_BYTES:
            reading.read_csv(content, options)
        raise


def _layout(file: str, options: CsvOptions) -> Layout:
    start = first_bytes(file, reading.HEAD_BYTES)
    try:
        codec = codecs.lookup(options.encoding or reading.marked_encoding(start))
        head = codec.incrementaldecoder().decode(start).removeprefix("\ufeff")
    except LookupError as problem:
        raise InvalidParams(f'encoding: "{options.encoding}" is not a known encoding') from problem
    except UnicodeError as problem:
        raise InvalidInput(f"{file}: {problem}; {_ADVICE}") from problem
    if not head.strip():
        raise InvalidInput(f"the file {file} is empty")
    delimiter = options.delimiter or reading.sniff_delimiter(head, options.quote)
    return Layout(_CHARSETS.get(codec.name, codec.name), delimiter, reading.header_names(head, delimiter, options))


def _cells(spark: SparkSession, files: Sequence[str], layout: Layout, options: CsvOptions) -> tuple[DataFrame, bool]:
    """All cells as text in columns f0, f1, …, and in `fault` what is wrong with the record, if anything.

    The flag is `Rows.has_lost_tokens`.
    """
    spark.conf.set("spark.sql.legacy.javaCharsets", "true")
    spark.conf.set("spark.sql.csv.parser.columnPruning.enabled", "false")  # Or fields would not be counted.
    fields, is_utf8 = [f"f{i}" for i in range(len(layout.names))], layout.charset == "utf-8"
    schema = ", ".join(f"{name} STRING" for name in [*fields, "malformed"])
    tokens = _match_quoted_tokens(layout.delimiter, options)
    is_broken, has_tokens = _scan_lines(spark, files, options.quote, tokens) if is_utf8 else (True, False)
    settings = {
        "sep": layout.delimiter.replace("\\", "\\\\"),
        "header": options.header,
        "encoding": layout.charset,
        "quote": options.quote or "",
        "escape": options.quote or "",
        "multiLine": is_broken,
        "nullValue": "\ufdd0",  # No text holds this. With the default, a quoted empty cell would be missing too.
        "columnNameOfCorruptRecord": "malformed",
    }
    fault = F.when(
        F.col("malformed").isNotNull(),
        F.concat(F.lit(f"a record does not have the {len(fields)} fields of the first line: "), "malformed"),
    )
    if settings["multiLine"]:  # Spark then takes the first line's ending for that of all.
        fault = fault.when(F.col(fields[-1]).endswith("\r"), "it mixes LF and CRLF line endings; convert them")
    if not is_utf8:
        record = F.concat_ws(layout.delimiter, *fields)
        fault = fault.when(record.contains("\ufffd"), F.concat(F.lit(f"a record is not {layout.charset}: "), record))
    if has_tokens and not is_broken:
        scans = [_parse_lines(spark, file, schema, settings, tokens) for file in files]
    else:
        reader = spark.read.schema(schema).options(**settings)
        scans = [reader.csv(exact_path(file)).select("*", "_metadata.file_name") for file in files]
    located = F.concat("file_name", F.lit(": "), F.substring(fault, 1, 300))
    return union([scan.select(*fields, located.alias("fault")) for scan in scans]), has_tokens and is_broken


def _match_quoted_tokens(delimiter: str, options: CsvOptions) -> str:
    """A pattern for Java whose groups are the opening quote and the rest of the cell."""

    def escape(text: str) -> str:
        return re.sub(r"\W", lambda found: rf"\x{{{ord(found[0]):x}}}", text)

    tokens = "|".join(escape(token) for token in options.null_tokens if token)
    if not tokens or options.quote is None:
        return "(?!)"
    quote, inside = escape(options.quote), f"[^{escape(delimiter)}]"
    return f"(?<!{inside})({quote})((?:{tokens}){quote})(?!{inside})"


def _parse_lines(spark: SparkSession, file: str, schema: str, settings: dict[str, Any], tokens: str) -> DataFrame:
    """As Spark's CSV reader, for a file with one record on each line, but it marks the quoted tokens."""
    lines = spark.read.text(exact_path(file)).where(F.trim("value") != "")
    # The low 33 bits of the id count the rows of a partition, and the start of a file comes first in its own.
    is_first = (F.col("_metadata.file_block_start") == 0) & (F.monotonically_increasing_id() % 2**33 == 0)
    marked = lines.select(
        F.regexp_replace("value", tokens, f"$1{_QUOTED}$2").alias("value"),
        "_metadata.file_name",
        is_first.alias("first"),
    )
    rows = marked.where(~F.col("first")) if settings["header"] else marked
    options = {name: value for name, value in settings.items() if isinstance(value, str)}
    return rows.select(F.from_csv("value", schema, options).alias("row"), "file_name").select("row.*", "file_name")


def _scan_lines(spark: SparkSession, files: Sequence[str], quote: str | None, tokens: str) -> tuple[bool, bool]:
    """Whether a record may span lines, so that one task must read a whole file, and whether a token is quoted.

    Raises for what is not UTF-8.
    """
    line = F.col("value")
    is_open = (F.length(line) - F.length(F.replace(line, F.lit(quote or "")))) % 2 == 1
    # Spark 3.5 lacks the function, but replaces invalid bytes whenever it decodes.
    valid = F.make_valid_utf8(line) if hasattr(F, "make_valid_utf8") else F.decode(line.cast("binary"), "UTF-8")
    bad = F.when(valid != line, F.struct("_metadata.file_name", F.substring(valid, 1, 200)))
    facts = is_open.alias("open"), bad.alias("bad"), line.rlike(tokens).alias("token")
    lines = spark.read.text([exact_path(file) for file in files]).select(*facts)
    [(any_open, first_bad, any_token)] = lines.agg(F.max("open"), F.min("bad"), F.max("token")).collect()
    if first_bad is not None:
        raise InvalidInput(f'{first_bad[0]}: the line "{first_bad[1]}" is not utf-8; {_ADVICE}')
    return bool(any_open), bool(any_token)


class Survey(NamedTuple):
    """What the cells of each column look like, by position."""

    forms: dict[int, set[str]]
    unclean: set[int]  # These have null tokens, or cells with white space around them.
    quoted_tokens: dict[int, set[str]]


def _survey(cells: DataFrame, width: int, options: CsvOptions) -> Survey:
    """Takes one query. Raises InvalidInput for a malformed record."""
    token = F.when(F.col("col").startswith(_QUOTED), _unmark(F.col("col")))
    found = (
        cells.selectExpr(
            "fault IS NOT NULL AS faulty", f"posexplode(array({', '.join(f'f{i}' for i in range(width))}))"
        )
        .select("*", cell_types.bare(_unmark(F.col("col")), options.null_tokens).alias("cell"))
        .select("faulty", "pos", cell_types.form_of(F.col("cell")), F.expr("col <=> cell"), token)
        .distinct()
    )
    survey = Survey(defaultdict(set), set(), defaultdict(set))
    for is_faulty, position, form, is_clean, quoted in found.collect():
        if is_faulty:
            raise InvalidInput(cells.where("fault IS NOT NULL").first().fault)
        if form is not None:
            survey.forms[position].add(form)
        if not is_clean:
            survey.unclean.add(position)
        if quoted is not None:
            survey.quoted_tokens[position].add(quoted)
    return survey


def _unmark(text: Column) -> Column:
    return F.replace(text, F.lit(_QUOTED))


def _typed(cells: DataFrame, names: list[str], options: CsvOptions) -> Rows:
    forms, unclean, quoted = _survey(cells, len(names), options)
    deciding = (
        _survey(first_rows(cells, options.infer_rows), len(names), options).forms if options.infer_rows else forms
    )
    columns = []
    for position, name in enumerate(names):
        text, declared = F.col(f"f{position}"), options.type_of(name, position)
        cell = cell_types.bare(_unmark(text), options.null_tokens) if position in unclean else text
        wanted = declared or cell_types.narrowest(deciding[position])
        if wrong := cell_types.misfits(forms[position], wanted):
            [value] = cells.where(cell_types.form_of(cell).isin(*wrong)).select(text).first()
            advice = "" if declared else "; raise infer_rows or declare the type"
            raise InvalidInput(f'column "{name}": "{value}" is not {wanted}{advice}', column=name)
        tokens = [""] if position in options.verbatim else options.null_tokens
        text = _unmark(_text(text, tokens)) if position in quoted else _text(text, tokens)
        columns.append(text if wanted == "string" else cell_types.parsed(cell, wanted))
    return Rows(cells.select(*columns).toDF(*names), {names[at]: sorted(held) for at, held in quoted.items()})


def _text(text: Column, null_tokens: Sequence[str]) -> Column:
    """Spark gives null for an empty cell and empty text for a quoted one."""
    if "" not in null_tokens:
        text = F.coalesce(text, F.lit(""))
    return F.when(~text.isin([token for token in null_tokens if token]), text)
