# Files as people and programs save them, and what every way of reading must make of them.
#
#   text      the content, saved as UTF-8 unless `saved_as` names utf16le, latin1 or gzip
#   options   those of the upload, which are also the parameters of read_file
#   table     for each column, its type and then its values; times are in UTC
#   doubts    the codes, in order
#   refused   the line that the refusal names, or null for the whole file
#
# As a folder, the file is read together with a copy of itself.

plain:
  text: "id,name,price,paid,day\n1,Ann,2.5,true,2024-01-31\n2,,NA,FALSE,\n"
  table:
    id: [int, 1, 2]
    name: [string, Ann, null]
    price: [float, 2.5, null]
    paid: [bool, true, false]
    day: [datetime, '2024-01-31T00:00:00', null]
codes and long ids:
  text: "zip,id,card\n00501,9007199254740993,12345678901234567890\n10001,1,2\n"
  table:
    zip: [string, '00501', '10001']
    id: [int, '9007199254740993', 1]
    card: [string, '12345678901234567890', '2']
quoted cells with line breaks:
  text: "\uFEFFn,note\r\n1,\"a, \"\"b\"\"\r\nc\"\r\n2,\"\"\r\n3,\"NA\"\r\n4,"
  table: { n: [int, 1, 2, 3, 4], note: [string, "a, \"b\"\r\nc", '', NA, null] }
line ends of the old Mac:
  text: "a|b\r1|x\r2|y\r"
  table: { a: [int, 1, 2], b: [string, x, y] }
Unicode text from Excel:
  text: "\uFEFFstadt\tn\r\nKöln\t1\r\n"
  saved_as: utf16le
  table: &cologne { stadt: [string, Köln], n: [int, 1] }
a Windows code page that is named:
  text: "stadt,n\nKöln,1\n"
  saved_as: latin1
  options: { encoding: windows-1252 }
  table: *cologne
a Windows code page that is not named:
  text: "stadt,n\nKöln,1\n"
  saved_as: latin1
  refused: 2
UTF-8 named as a code page:
  text: "stadt,n\nKöln,1\n"
  options: { encoding: windows-1252 }
  table: { stadt: [string, KÃ¶ln], n: [int, 1] }
  doubts: [encoding]
a byte order mark that contradicts the option:
  text: "\uFEFFstadt,n\nKöln,1\n"
  options: { encoding: windows-1252 }
  table: *cologne
gzip:
  text: "stadt,n\nKöln,1\n"
  saved_as: gzip
  table: *cologne
a NUL byte:
  text: "a,b\n1,x\n2,\0\n"
  refused: 3

a title that starts with a quote:
  text: &songs "no\tsong\n1\t\"Heroes\n2\tLow\n3\tThe \"Thin\" Duke\n4\tFame\n"
  refused: 4
the same with quotes as text:
  text: *songs
  options: { quote: none }
  table: { no: [int, 1, 2, 3, 4], song: [string, '"Heroes', Low, 'The "Thin" Duke', Fame] }
quotes behind backslashes:
  text: &screens "id,item\n1,\"TV 55\\\"\"\n2,C:\\\\tv\\new\n3,\"Stand, tall\"\n4,a\\,b\n5,\\N\n"
  refused: 4
the same with the escape named:
  text: *screens
  options: { escape: backslash }
  table: { id: [int, 1, 2, 3, 4, 5], item: [string, 'TV 55"', 'C:\tv\new', 'Stand, tall', 'a,b', null] }
inch marks:
  text: "n,item\n1,12\" pipe\n2,\" a,b\"\n3,3\" x 4\"\n"
  table: { n: [int, 1, 2, 3], item: [string, '12" pipe', ' a,b', '3" x 4"'] }
  doubts: [bare_quote]
a space before a quote:
  text: "n,item\n1, \"a\"\n"
  refused: 2
cut off inside a quote:
  text: "n,item\n1,x\n2,\"a"
  refused: 3
single quotes:
  text: "n,item\n1,'a,b'\n"
  options: { quote: "'" }
  table: { n: [int, 1], item: [string, 'a,b'] }

a title above the header:
  text: "Sales, March\n\nshop,units,price\nUlm,1,2\n"
  table: &ulm { shop: [string, Ulm], units: [int, 1], price: [int, 2] }
  doubts: [title_rows]
a title that a spreadsheet padded:
  text: "Sales,,\nshop,units,price\nUlm,1,2\n"
  table: *ulm
  doubts: [title_rows]
lines to skip at both ends:
  text: "5\" pipes\nshop,units,price\nUlm,1,2\nSource: us\n"
  options: { skip_rows: 1, skip_footer: 1 }
  table: *ulm
a line that names the delimiter:
  text: "sep=;\r\nshop;units;price\r\nUlm;1;2\r\n\x1a"
  table: *ulm
a line of spaces:
  text: "shop,units,price\n   \nUlm,1,2\n"
  table: *ulm
delimiters at the end of each row:
  text: "shop,units,price\nUlm,1,2,\n"
  table: *ulm
empty margins:
  text: ",shop,units,,price,\n,Ulm,1,,2,\n"
  table: *ulm
a value in the margin:
  text: "shop,units\nUlm,1,\nGraz,2,NA\n"
  refused: 3
empty rows:
  text: &gaps "shop,units,price\n,,\nUlm,1,2\n,,\n"
  table: *ulm
  doubts: [empty_rows]
empty rows that are kept:
  text: *gaps
  options: { empty_rows: keep }
  table: { shop: [string, null, Ulm, null], units: [int, null, 1, null], price: [int, null, 2, null] }
repeated and empty names:
  text: "a,a,\n1,2,3\n"
  table: { a: [int, 1], a_2: [int, 2], c2: [int, 3] }
  doubts: [renamed_columns]
the row numbers of pandas:
  text: ",height\n0,1.725\n"
  table: { c0: [int, 0], height: [float, 1.725] }
no header:
  text: &nails "7,nails,0.5\n8,screws,0.75\n"
  table: { '7': [int, 8], nails: [string, screws], '0.5': [float, 0.75] }
  doubts: [no_header]
no header, as the option says:
  text: *nails
  options: { header: false }
  table: { c0: [int, 7, 8], c1: [string, nails, screws], c2: [float, 0.5, 0.75] }
no header, and a value twice in the first row:
  text: "3,3,nails\n4,9,screws\n"
  table: { '3': [int, 4], 3_2: [int, 9], nails: [string, screws] }
  doubts: [renamed_columns, no_header]
no header, and missing values in the first row:
  text: "3,,NA,nails\n4,9,1,screws\n"
  table: { '3': [int, 4], c1: [int, 9], NA: [int, 1], nails: [string, screws] }
  doubts: [renamed_columns, no_header]
years as names:
  text: "land,2023,2024\nPeru,1,2\n"
  options: { header_rows: 1 }
  table: { land: [string, Peru], '2023': [int, 1], '2024': [int, 2] }
units below the names:
  text: &units "name,size,mass\n,cm,kg\nA,1,2\n"
  table: { name: [string, null, A], size: [string, cm, '1'], mass: [string, kg, '2'] }
  doubts: [second_header, stray_text, stray_text]
a header of two rows:
  text: *units
  options: { header_rows: 2 }
  table: { name: [string, A], size_cm: [int, 1], mass_kg: [int, 2] }
a total:
  text: "shop,n\nUlm,1\nTotal,1\n"
  table: { shop: [string, Ulm, Total], n: [int, 1, 1] }
  doubts: [total_row]
a short row:
  text: &short "a,b\n1,2\n3\n"
  refused: 3
a short row that is filled:
  text: *short
  options: { short_rows: fill }
  table: { a: [int, 1, 3], b: [int, 2, null] }
a long row:
  text: "a,b\n\"x\ny\",2\n\n3,4,5\n"
  refused: 5
spaces between the cells:
  text: "a b c\n1 2 3\n"
  table: { a b c: [string, 1 2 3] }
  doubts: [delimiter]
spaces after the commas:
  text: &padded "n, job\n1, clerk\n2,\" cook\"\n3, NA\n"
  table: { n: [int, 1, 2, 3], job: [string, ' clerk', ' cook', ' NA'] }
  doubts: [padded_text]
spaces that are trimmed:
  text: *padded
  options: { trim: true }
  table: { n: [int, 1, 2, 3], job: [string, clerk, ' cook', null] }
only a header:
  text: 'a,b'
  table: { a: [string], b: [string] }
a missing value in the only column:
  text: "town,\nUlm,\n,\nGraz,\n"
  table: { town: [string, Ulm, null, Graz] }

decimal commas:
  text: "item;price;stock\nnails;1.234,5;1.250\nglue 1,5 l;-0,5;980\n"
  table: { item: [string, nails, 'glue 1,5 l'], price: [float, 1234.5, -0.5], stock: [int, 1250, 980] }
  doubts: [decimal_or_thousands]
commas in a column that is declared as text:
  text: &mixed "a;b\n1,5;1.234\n2,5;52.520\n"
  options: { types: { a: string, b: float } }
  table: { a: [string, '1,5', '2,5'], b: [float, 1234, 52520] }
  doubts: [decimal_or_thousands]
the same with the point named:
  text: *mixed
  options: { types: { a: string, b: float }, decimal: '.' }
  table: { a: [string, '1,5', '2,5'], b: [float, 1.234, 52.52] }
points in a declared column beside decimal commas:
  text: *mixed
  options: { types: { b: float } }
  table: { a: [float, 1.5, 2.5], b: [float, 1234, 52520] }
  doubts: [decimal_or_thousands]
points that may group thousands:
  text: &points "item;stock\nnails;2.500\nglue;40\n"
  table: { item: [string, nails, glue], stock: [float, 2.5, 40] }
  doubts: [decimal_or_thousands]
points that do group thousands:
  text: *points
  options: { decimal: ',' }
  table: { item: [string, nails, glue], stock: [int, 2500, 40] }
commas that group thousands:
  text: &people "n,people\n1,\"3,677,472\"\n2,7\n"
  table: { n: [int, 1, 2], people: [string, '3,677,472', '7'] }
  doubts: [written_numbers]
the same with the separator named:
  text: *people
  options: { thousands: ',' }
  table: { n: [int, 1, 2], people: [int, 3677472, 7] }
amounts, answers and codes:
  text: "fee,paid,sku\n$15,yes,4758E12\n12%,no,12E3\n"
  table: { fee: [string, $15, 12%], paid: [string, 'yes', 'no'], sku: [float, 4758.0e+12, 12000] }
  doubts: [amounts, written_booleans, codes]
a long decimal beside printed floats:
  text: "amount,share\n12345678901234.5678,0.10000000000000001\n2.5,0.30000000000000004\n"
  table: { amount: [float, 12345678901234.568, 2.5], share: [float, 0.1, 0.30000000000000004] }
  doubts: [codes]
a long whole decimal beside floats that were printed with a tie:
  text: "amount,share\n12345678901234567.00,600.00003051757812\n2.5,600.00003051757813\n"
  table:
    { amount: [float, 1.2345678901234568e+16, 2.5], share: [float, 600.0000305175781, 600.0000305175781] }
  doubts: [codes]
declared types:
  text: "agent,paid,n\n007,yes,1\n+8.0,N,2\n"
  options: { types: { agent: int, paid: bool, n: string } }
  table: { agent: [int, 7, 8], paid: [bool, true, false], n: [string, '1', '2'] }
a cell that does not fit its declared type:
  text: "a,b\n1,x\n2.5,y\n"
  options: { types: { a: int } }
  refused: 3
the missing value of Excel:
  text: "age,job\n9,cook\n#N/A,#N/A\n"
  table: { age: [int, 9, null], job: [string, cook, null] }
marks for missing values:
  text: &marks "age,job,land\n9,cook,DE\n?,?,NA\n"
  table: { age: [string, '9', '?'], job: [string, cook, '?'], land: [string, DE, null] }
  doubts: [stray_text, unlisted_null, null_or_code]
the same with the marks named:
  text: *marks
  options: { null_tokens: ['', '?'] }
  table: { age: [int, 9, null], job: [string, cook, null], land: [string, DE, NA] }
words that differ by case:
  text: "outcome,grade\nstayed,a\nleft,A\nStayed,b\n"
  table: { outcome: [string, stayed, left, Stayed], grade: [string, a, A, b] }
  doubts: [similar_values]
dates of two countries:
  text: &dates "de,either\n31.01.2024,01/02/2024\n"
  table: { de: [string, 31.01.2024], either: [string, 01/02/2024] }
  doubts: [written_dates, day_or_month]
the same with a format:
  text: *dates
  options: { date_format: '%d/%m/%Y' }
  table: { de: [string, 31.01.2024], either: [datetime, '2024-02-01T00:00:00'] }
  doubts: [written_dates]
times from PostgreSQL, .NET and BigQuery:
  text: |
    postgres,dotnet,bigquery
    2025-06-01 09:30:00+00,2025-06-01T09:30:00.1230000Z,2025-06-01 09:30:00 UTC
    2025-06-01 09:30:00.5-03,2025-06-01T09:30:00.0000000+02:00,2025-06-01 09:30:00.25 UTC
  table:
    postgres: [datetime, '2025-06-01T09:30:00', '2025-06-01T12:30:00.500000']
    dotnet: [datetime, '2025-06-01T09:30:00.123000', '2025-06-01T07:30:00']
    bigquery: [datetime, '2025-06-01T09:30:00', '2025-06-01T09:30:00.250000']
times finer than microseconds:
  text: &ticks "n,at\n1,2025-06-01T09:30:00.7654321Z\n2,2025-06-01T09:30:00.0000000Z\n"
  table: { n: [int, 1, 2], at: [string, '2025-06-01T09:30:00.7654321Z', '2025-06-01T09:30:00.0000000Z'] }
  doubts: [written_dates]
the same, declared as times:
  text: *ticks
  options: { types: { at: datetime } }
  table: { n: [int, 1, 2], at: [datetime, '2025-06-01T09:30:00.765432', '2025-06-01T09:30:00'] }

JSON lines:
  text: |
    {"id": 9007199254740993, "to": {"town": "Ulm"}, "tags": [1, "é"], "at": "2025-06-01 09:30:00+00"}

    {"id": 2, "to": {"town": "NA"}, "share": NaN, "ok": true}
  table:
    id: [int, '9007199254740993', 2]
    to.town: [string, Ulm, NA]
    tags: [string, '[1,"é"]', null]
    at: [datetime, '2025-06-01T09:30:00', null]
    share: [string, null, null]
    ok: [bool, null, true]
JSON lines with amounts:
  text: "{\"fee\": \"$15\"}\n{\"fee\": null}\n"
  table: { fee: [string, $15, null] }
  doubts: [amounts]
JSON lines with the line ends of the old Mac:
  text: "{\"n\": 1}\r{\"n\": 2}\r"
  table: { n: [int, 1, 2] }
JSON lines that are cut off:
  text: "{\"n\": 1}\n{\"n\": "
  refused: 2
a JSON array on one line:
  text: '[{"id":1,"zip":"10001","to":{"town":"a]},\""}},{"id":2.5,"zip":null,"day":"2025-06-01"}]'
  table:
    id: [float, 1, 2.5]
    zip: [string, '10001', null]
    to.town: [string, 'a]},"', null]
    day: [datetime, null, '2025-06-01T00:00:00']
an indented JSON array:
  text: "\uFEFF[\r\n  {\r\n    \"n\": 1,\r\n    \"l\": [\r\n 2\r\n]\r\n  },\r\n  { \"n\": 3 }\r\n]\r\n"
  table: { n: [int, 1, 3], l: [string, '[2]', null] }
a JSON array that is cut off:
  text: "[\n{\"n\": 1},\n{\"n\": 2}"
  refused: 3
a JSON array with a number in it:
  text: "[\n{\"n\": 1},\n2\n]"
  refused: 3
two JSON arrays:
  text: "[{\"n\": 1}]\n[{\"n\": 2}]\n"
  refused: 2
a JSON array of lists:
  text: '[[1, 2], [3, 4]]'
  refused: 1
a login page:
  text: "<!DOCTYPE html>\n<html></html>\n"
  refused: null
a Git LFS pointer:
  text: "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 12345\n"
  refused: null
