"""Writes the selected rows as an Excel workbook (ECMA-376). No cell is ever a formula."""

from __future__ import annotations

import os
import re
import zipfile
from pathlib import Path
from xml.sax.saxutils import escape

from ..errors import InvalidParams
from ..runtime.compat import zip
from .columns import Column
from .selection import Selection

MOST_ROWS = 1_048_575  # The header takes one more.
MOST_COLUMNS = 16_384
LONGEST_CELL = 32_767
# Python gives a larger file ZIP64 headers, and Excel then offers to repair the workbook.
MOST_SHEET_BYTES = 2_000_000_000

_SCHEMAS = "http://schemas.openxmlformats.org"
_MAIN = f'xmlns="{_SCHEMAS}/spreadsheetml/2006/main"'
_RELATIONS = f"{_SCHEMAS}/officeDocument/2006/relationships"
_TYPE = "application/vnd.openxmlformats-officedocument.spreadsheetml"
_DECLARATION = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n'
_SHEET = "xl/worksheets/sheet1.xml"
_STYLES = {
    "general": 'numFmtId="0" fontId="0"',
    "header": 'numFmtId="0" fontId="1" applyFont="1" quotePrefix="1"',
    "text": 'numFmtId="0" fontId="0" quotePrefix="1"',  # It stays text when someone edits the cell.
    "integer": 'numFmtId="1" fontId="0" applyNumberFormat="1"',
    "date": 'numFmtId="164" fontId="0" applyNumberFormat="1"',
    "timestamp": 'numFmtId="165" fontId="0" applyNumberFormat="1"',
    "utc": 'numFmtId="166" fontId="0" applyNumberFormat="1"',
}
_WIDTHS = {"timestamp": 24, "integer": 17, "text": 20}
# XML cannot hold these characters, so Excel writes them as _x001B_. Text that looks like that needs an escape too.
_UNWRITABLE = "\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff"
_ESCAPED = re.compile(f"[_{_UNWRITABLE}](?:(?<!_)|(?=x[0-9A-Fa-f]{{4}}[_{_UNWRITABLE}]))")
_END_TEXT = "</t></is></c>"


def write_workbook(selection: Selection, path: Path, scratch: Path) -> None:
    rows = _count_within_limits(selection)
    selection.restore_dates()
    cells = ", ".join(f"coalesce({_build_cell(column)}, '<c/>')" for column in selection.columns)
    result = selection.run(f"SELECT concat({cells}) FROM ({selection.build_select(['*'])})")
    sheet = scratch / "sheet.xml"
    with sheet.open("wb") as file:
        file.write(_encode(_begin_sheet(selection.columns, rows)))
        written = 1
        while batch := result.fetchmany(200):
            file.write(_encode("".join(f'<row r="{at}">{row}</row>' for at, (row,) in enumerate(batch, written + 1))))
            written += len(batch)
            _require_small_sheet(file.tell())
        file.write(b"</sheetData></worksheet>")
    os.utime(sheet, (0, 0))  # All parts get the earliest date of ZIP, so the same table gives the same bytes.
    sheet.chmod(0o600)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=2, strict_timestamps=False) as book:
        for name, content in _build_fixed_parts().items():
            book.writestr(zipfile.ZipInfo(name), _DECLARATION + content, zipfile.ZIP_DEFLATED)
        book.write(sheet, _SHEET)


def _count_within_limits(selection: Selection) -> int:
    def require(count: int, most: int, subject: str, unit: str) -> None:
        if count > most:
            message = f"{subject} has {count:,} {unit}, and Excel holds {most:,}; choose CSV or Parquet"
            raise InvalidParams(message, is_excel_limit=True)

    require(len(selection.columns), MOST_COLUMNS, "the table", "columns")
    require(rows := selection.count(), MOST_ROWS, "the table", "rows")
    if texts := [column for column in selection.columns if column.kind in ("text", "nested", "other")]:
        # Excel counts UTF-16 units, so an emoji takes two.
        lengths = ", ".join(
            f"max(CASE WHEN strlen({each.text}) > {LONGEST_CELL} "
            rf"THEN length(regexp_replace({each.text}, '[\x{{10000}}-\x{{10FFFF}}]', '..', 'g')) END)"
            for each in texts
        )
        markup = len(_begin_text("text") + _END_TEXT)
        sizes = ", ".join(f"sum(strlen({each.text}) + {markup})" for each in texts)
        [(size, *longest)] = selection.run(f"SELECT list_sum([{sizes}]), {lengths} {selection.source}").fetchall()
        _require_small_sheet(size or 0)
        for column, length in zip(texts, longest, strict=True):
            require(length or 0, LONGEST_CELL, f'a cell of column "{column.name}"', "characters")
    return rows


def _require_small_sheet(size: int) -> None:
    if size > MOST_SHEET_BYTES:
        advice = "choose CSV or Parquet, or fewer rows or columns"
        raise InvalidParams(f"the sheet takes over 2 GB, which Excel cannot unpack; {advice}", is_excel_limit=True)


def _build_cell(column: Column) -> str:
    """A value that Excel would change becomes text."""
    value, kind = column.value, column.kind
    escaped = f"replace(replace(replace({column.text}, '&', '&amp;'), '<', '&lt;'), '>', '&gt;')"
    text = f"'{_begin_text('text')}' || {escaped} || '{_END_TEXT}'"
    if kind == "boolean":
        return f"""'<c t="b"><v>' || {value}::INTEGER || '</v></c>'"""
    if kind in ("date", "timestamp"):
        # Excel takes 1900 for a leap year, and has no earlier dates.
        fits = f"{value}::TIMESTAMP BETWEEN '1900-03-01' AND '9999-12-31 23:59:59'"
        number = f"(epoch({value}::TIMESTAMP) / 86400 + 25569)"
        style = "utc" if kind == "timestamp" and column.type.tz else kind
    elif column.is_number:
        fits = f"isfinite({value})" if kind == "float" else f"NOT ({column.exceeds_excel})"
        number, style = column.text, "integer" if kind == "integer" else "general"
    else:
        return text
    begin = f'<c s="{list(_STYLES).index(style)}"><v>'
    return f"CASE WHEN {fits} THEN '{begin}' || {number} || '</v></c>' ELSE {text} END"


def _begin_text(style: str) -> str:
    return f'<c t="inlineStr" s="{list(_STYLES).index(style)}"><is><t xml:space="preserve">'


def _encode(xml: str) -> bytes:
    return _ESCAPED.sub(lambda found: f"_x{ord(found[0]):04X}_", xml).replace("\r", "&#13;").encode()


def _name_column(number: int) -> str:
    return _name_column((number - 1) // 26) + chr(ord("A") + (number - 1) % 26) if number else ""


def _begin_sheet(columns: list[Column], rows: int) -> str:
    widths = [min(50, max(_WIDTHS.get(column.kind, 12), len(column.name.encode()) + 2)) for column in columns]
    sized = "".join(f'<col min="{at}" max="{at}" width="{each}" customWidth="1"/>' for at, each in enumerate(widths, 1))
    header = "".join(_begin_text("header") + escape(column.name) + _END_TEXT for column in columns)
    return (
        f'{_DECLARATION}<worksheet {_MAIN}><dimension ref="A1:{_name_column(len(columns))}{rows + 1}"/><sheetViews>'
        '<sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>'
        f'</sheetView></sheetViews><cols>{sized}</cols><sheetData><row r="1">{header}</row>'
    )


def _build_fixed_parts() -> dict[str, str]:
    def relate(**targets: str) -> str:
        each = (f'<Relationship Id="{kind}" Type="{_RELATIONS}/{kind}" Target="{to}"/>' for kind, to in targets.items())
        return f'<Relationships xmlns="{_SCHEMAS}/package/2006/relationships">{"".join(each)}</Relationships>'

    font = '<sz val="11"/><name val="Calibri"/>'
    styles = "".join(f'<xf {style} fillId="0" borderId="0" xfId="0"/>' for style in _STYLES.values())
    return {
        "[Content_Types].xml": (
            f'<Types xmlns="{_SCHEMAS}/package/2006/content-types">'
            '<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>'
            f'<Override PartName="/xl/workbook.xml" ContentType="{_TYPE}.sheet.main+xml"/>'
            f'<Override PartName="/xl/styles.xml" ContentType="{_TYPE}.styles+xml"/>'
            f'<Override PartName="/{_SHEET}" ContentType="{_TYPE}.worksheet+xml"/></Types>'
        ),
        "_rels/.rels": relate(officeDocument="xl/workbook.xml"),
        "xl/_rels/workbook.xml.rels": relate(worksheet="worksheets/sheet1.xml", styles="styles.xml"),
        "xl/workbook.xml": (
            f'<workbook {_MAIN} xmlns:r="{_RELATIONS}"><bookViews><workbookView/></bookViews>'
            '<sheets><sheet name="Table" sheetId="1" r:id="worksheet"/></sheets></workbook>'
        ),
        "xl/styles.xml": (
            f'<styleSheet {_MAIN}><numFmts count="3"><numFmt numFmtId="164" formatCode="yyyy-mm-dd"/>'
            '<numFmt numFmtId="165" formatCode="yyyy-mm-dd hh:mm:ss"/>'
            '<numFmt numFmtId="166" formatCode="yyyy-mm-dd hh:mm:ss &quot;UTC&quot;"/></numFmts>'
            f'<fonts count="2"><font>{font}</font><font><b/>{font}</font></fonts><fills count="2">'
            '<fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>'
            '<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>'
            '<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>'
            f'<cellXfs count="{len(_STYLES)}">{styles}</cellXfs>'
            '<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>'
        ),
    }
