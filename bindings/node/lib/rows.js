'use strict';
// Converts the flat array of the compiled part to the result of a statement.

const COLUMNS = 0, CELLS = 1, TYPES = 2, ROWS_AFFECTED = 3, LAST_INSERT_ID = 4, INDEX = 5;

/** An object for each row. If two columns have the same name, the last one counts. */
function toObjects(answer) {
  const columns = answer[COLUMNS];
  const cells = answer[CELLS];
  const width = columns.length;
  const rows = [];
  for (let at = 0; at < cells.length; at += width) {
    const row = {};
    for (let i = 0; i < width; i++) {
      if (columns[i] === '__proto__') {
        Object.defineProperty(row, columns[i],
          { value: cells[at + i], enumerable: true, writable: true, configurable: true });
      } else {
        row[columns[i]] = cells[at + i];
      }
    }
    rows.push(row);
  }
  return rows;
}

function toResult(answer) {
  return {
    rows: toObjects(answer),
    rowsAffected: answer[ROWS_AFFECTED],
    lastInsertId: answer[LAST_INSERT_ID],
    index: answer[INDEX],
  };
}

/** An array for each row, and the names and types of the columns. */
function toTable(answer) {
  const width = answer[COLUMNS].length;
  const rows = [];
  for (let at = 0; at < answer[CELLS].length; at += width) {
    rows.push(answer[CELLS].slice(at, at + width));
  }
  return { columns: answer[COLUMNS], types: answer[TYPES], rows, index: answer[INDEX] };
}

function toArrayResult(answer) {
  return {
    ...toTable(answer), rowsAffected: answer[ROWS_AFFECTED], lastInsertId: answer[LAST_INSERT_ID],
  };
}

const resultReader = (options) => (options?.arrays ? toArrayResult : toResult);

module.exports = { resultReader, toObjects, toResult, toTable };
