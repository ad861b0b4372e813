// Prints what JDBC learns about the tables of test/views/clients. The arguments are a URL, a user and a password.
import java.math.BigDecimal;
import java.sql.*;
import java.time.*;
import java.util.*;

public class Jdbc {
  static void print(String title, ResultSet rows, String... columns) throws SQLException {
    System.out.println("== " + title);
    ResultSetMetaData about = rows.getMetaData();
    while (rows.next()) {
      List<String> cells = new ArrayList<>();
      for (String column : columns) cells.add(rows.getString(column));
      for (int i = 1; columns.length == 0 && i <= about.getColumnCount(); ++i) {
        Object value = rows.getObject(i);
        cells.add(value instanceof byte[] bytes ? Arrays.toString(bytes) : String.valueOf(value));
      }
      System.out.println(cells);
    }
  }

  static void query(Connection connection) throws SQLException {
    // From its fifth execution on, a statement is prepared on the server, and its results are binary.
    PreparedStatement kinds = connection.prepareStatement("SELECT * FROM kinds WHERE id >= ? ORDER BY id");
    for (int round = 0; round < 7; ++round) {
      kinds.setInt(1, round % 2);
      print("kinds", kinds.executeQuery());
    }
    ResultSetMetaData about = kinds.getMetaData();
    for (int i = 1; i <= about.getColumnCount(); ++i)
      System.out.println(about.getColumnName(i) + " " + about.getColumnTypeName(i) + " " + about.getScale(i));
    PreparedStatement orders = connection.prepareStatement(
        "SELECT id, note FROM orders WHERE total > ? AND placed < ? AND note <> ? AND customer = ANY(?) ORDER BY id");
    orders.setBigDecimal(1, new BigDecimal("3.5"));
    orders.setObject(2, OffsetDateTime.parse("2026-03-03T12:00:00+02:00"));
    orders.setString(3, "it's 8");
    orders.setArray(4, connection.createArrayOf("int4", new Integer[] {1, 2}));
    print("orders", orders.executeQuery());
    System.out.println(connection.isValid(10) + " " + connection.getTransactionIsolation() + " " + connection.getSchema());
    connection.setAutoCommit(false);
    connection.setReadOnly(true);
    Statement pieces = connection.createStatement();
    pieces.setFetchSize(7);
    print("in pieces", pieces.executeQuery("SELECT id FROM orders ORDER BY id"));
    try {
      pieces.executeQuery("SELECT nothing FROM orders");
    } catch (SQLException error) {
      System.out.println(error.getSQLState());
    }
    connection.rollback();
  }

  public static void main(String[] arguments) throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("Europe/Oslo"));
    try (Connection connection = DriverManager.getConnection(arguments[0], arguments[1], arguments[2])) {
      query(connection);
      DatabaseMetaData catalog = connection.getMetaData();
      print("schemas", catalog.getSchemas(), "TABLE_SCHEM");
      print("tables", catalog.getTables(null, "public", "%", new String[] {"TABLE"}), "TABLE_NAME", "TABLE_TYPE");
      print("columns", catalog.getColumns(null, "public", "kinds", "%"), "COLUMN_NAME", "TYPE_NAME", "DATA_TYPE", "COLUMN_SIZE");
      print("keys", catalog.getPrimaryKeys(null, "public", "spend"), "COLUMN_NAME", "KEY_SEQ", "PK_NAME");
      print("indexes", catalog.getIndexInfo(null, "public", "orders", false, true), "INDEX_NAME", "COLUMN_NAME", "NON_UNIQUE");
    }
  }
}
