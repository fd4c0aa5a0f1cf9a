using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

internal sealed partial class ScenarioRun
{
    private string SwitchTenantSql => main.Database.Provider == Provider.PostgreSql ? $"SET search_path TO {tenant.Name}" : $"USE {tenant.Name}";

    private static string GetUpdateSql(int row) => $"UPDATE articles SET stock = stock - 10 WHERE id = {row}";

    // GO in the SQL Server script is a command for its client tools, and isn't valid T-SQL.
    private static string CreateScript(StoreDb db)
    {
        var lines = db.Database.GenerateCreateScript().Split('\n');
        return string.Join('\n', lines.Where(line => line.Trim() != "GO"));
    }

    private static async Task<object?> EvaluateAsync<T>(ScenarioStep step, Func<T> run, Func<Task<T>> runAsync) => step.IsAsync ? await runAsync() : run();

    private static async Task<object?> InvokeAsync(ScenarioStep step, Action run, Func<CancellationToken, Task> runAsync)
    {
        if (step.IsAsync)
            await runAsync(CancellationToken.None);
        else
            run();
        return null;
    }

    private static Task<object?> ExecuteAsync(ScenarioStep step, StoreDb db, string sql) =>
        EvaluateAsync(step, () => db.Database.ExecuteSqlRaw(sql), () => db.Database.ExecuteSqlRawAsync(sql));

    // The row count is ignored, because for each statement without one, the SQLite driver adds the count of the connection's last write.
    private static Task<object?> RunScriptAsync(ScenarioStep step, StoreDb db, string sql) =>
        InvokeAsync(step, () => db.Database.ExecuteSqlRaw(sql), token => db.Database.ExecuteSqlRawAsync(sql, token));

    private static async Task<Article> ReadAsync(ScenarioStep step, Frame frame, IQueryable<Article> articles)
    {
        var row = frame.Row;
        var query = articles.Where(article => article.Id == row);
        var article = step.IsAsync ? await query.SingleAsync() : query.Single();
        RecordRead(frame, article.Place);
        return article;
    }

    private static void RecordRead(Frame frame, int databaseNumber)
    {
        foreach (var acquisition in frame.Acquisitions)
            acquisition.DatabasesRead.Add(databaseNumber);
    }

    // Dapper opens a closed connection for one command, and closes it again.
    private static async Task<object?> ExecuteLikeDapperAsync(ScenarioStep step, Frame frame, string sql)
    {
        var db = frame.Session.Db;
        var connection = db.Database.GetDbConnection();
        var transaction = db.Database.CurrentTransaction?.GetDbTransaction();
        if (transaction is null)
        {
            foreach (var acquisition in frame.Acquisitions)
                acquisition.OnDirectCommand(db, isWrite: step.Act == Act.DapperExecute);
        }

        var wasClosed = connection.State == ConnectionState.Closed;
        try
        {
            if (wasClosed)
                await InvokeAsync(step, connection.Open, connection.OpenAsync);
            return await ExecuteScalarAsync(step, connection, transaction, sql);
        }
        finally
        {
            if (wasClosed)
                await connection.CloseAsync();
        }
    }

    private static async Task<object?> ExecuteScalarAsync(ScenarioStep step, DbConnection connection, DbTransaction? transaction, string sql)
    {
        await using var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        return await EvaluateAsync(step, command.ExecuteScalar, command.ExecuteScalarAsync);
    }

    private async Task<object?> RunStatementAsync(ScenarioStep step, Frame frame)
    {
        var session = frame.Session;
        var db = session.Db;
        var row = frame.Row;
        switch (step.Act)
        {
            case Act.Query:
                return (await ReadAsync(step, frame, db.Articles.AsNoTracking())).Stock;
            case Act.FromSql:
                return (await ReadAsync(step, frame, db.Articles.FromSqlRaw("SELECT * FROM articles").AsNoTracking())).Stock;
            case Act.QueryOnReadOnlyConnection:
                await using (var reader = await _scope.GetRequiredService<IDbContextFactory<StoreDb>>().CreateDbContextAsync())
                {
                    reader.Database.SetConnectionString(session.Database.ReadOnlyConnectionString);
                    return (await ReadAsync(step, frame, reader.Articles)).Stock;
                }

            case Act.LoadAndChange:
                var loaded = await ReadAsync(step, frame, db.Articles);
                session.HasChanges = true;
                loaded.Stock--;
                return loaded.Stock;
            case Act.Add:
                session.HasChanges = true;
                _addedRowCount++;
                return db.Add(new Article { Id = StoreDb.RowCount + _addedRowCount }).State;
            case Act.SaveChanges:
                var saved = await EvaluateAsync(step, db.SaveChanges, () => db.SaveChangesAsync());
                session.HasChanges = false;
                return saved;
            case Act.ExecuteUpdate:
                var matching = db.Articles.Where(article => article.Id == row);
                return await EvaluateAsync(
                    step,
                    () => matching.ExecuteUpdate(set => set.SetProperty(article => article.Stock, article => article.Stock - 10)),
                    () => matching.ExecuteUpdateAsync(set => set.SetProperty(article => article.Stock, article => article.Stock - 10)));
            case Act.ExecuteSql:
                return await ExecuteAsync(step, db, GetUpdateSql(row));
            case Act.ExecuteSqlWithOwnCommit:
                return await RunScriptAsync(step, db, $"{main.Database.BeginTransactionSql}; {GetUpdateSql(row)}; COMMIT");
            case Act.DapperQuery:
                // One scalar contains both values: its last digit is the number of the database.
                var scalar = await ExecuteLikeDapperAsync(step, frame, $"SELECT stock * 10 + place FROM articles WHERE id = {row}");
                var stockAndDatabase = Convert.ToInt32(scalar);
                RecordRead(frame, stockAndDatabase % 10);
                return stockAndDatabase / 10;
            case Act.DapperExecute:
                return await ExecuteLikeDapperAsync(step, frame, GetUpdateSql(row));
            case Act.Throw:
                throw new HandlerException();
            default:
                return await (step.SwitchesTenant ? SwitchTenantAsync(step, frame) : RunSchemaStepAsync(step, db));
        }
    }

    private async Task<object?> SwitchTenantAsync(ScenarioStep step, Frame frame)
    {
        var db = frame.Session.Db;
        switch (step.Act)
        {
            case Act.SetConnectionString:
                frame.Session.Database = tenant;
                db.Database.SetConnectionString(GetConnectionString(tenant));
                return null;
            case Act.SetStringOfDbConnection:
                frame.Session.Database = tenant;
                db.Database.GetDbConnection().ConnectionString = GetConnectionString(tenant);
                return null;
            case Act.SetSearchPathOrUse:
                return await ExecuteAsync(step, db, SwitchTenantSql);
            case Act.SetSearchPathOrUseByDapper:
                return await ExecuteLikeDapperAsync(step, frame, SwitchTenantSql);
            case Act.SetLocalSearchPath:
                return await ExecuteAsync(step, db, $"SET LOCAL search_path TO {tenant.Name}");
            default:
                return await ExecuteAsync(step, db, $"SELECT set_config('search_path', '{tenant.Name}', false)");
        }
    }

    private async Task<object?> RunSchemaStepAsync(ScenarioStep step, StoreDb db)
    {
        var creator = db.GetService<IRelationalDatabaseCreator>();
        switch (step.Act)
        {
            case Act.QueryCatalog:
                var sql = $"SELECT 1 FROM {(main.IsSqlite ? "sqlite_master" : "information_schema.tables")} WHERE 1 = 0";
                var tables = db.Database.SqlQueryRaw<int>(sql);
                return step.IsAsync ? (await tables.ToListAsync()).Count : tables.AsEnumerable().Count();
            case Act.Migrate:
                CreateStore.Script.Value = CreateScript(db);
                return await InvokeAsync(step, db.Database.Migrate, db.Database.MigrateAsync);
            case Act.RunCreateScript:
                return await RunScriptAsync(step, db, CreateScript(db));

            // On Npgsql, EnsureCreated does nothing if any schema of the database has a table.
            case Act.EnsureCreated when main.Database.Provider != Provider.PostgreSql:
                return await EvaluateAsync(step, db.Database.EnsureCreated, () => db.Database.EnsureCreatedAsync());
            default:
                return await InvokeAsync(step, creator.CreateTables, creator.CreateTablesAsync);
        }
    }
}
