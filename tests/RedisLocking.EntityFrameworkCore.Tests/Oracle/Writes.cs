using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the operations that write to the database or fail.</summary>
internal static class Writes
{
    private const string BuySql = "UPDATE items SET stock = stock - 1 WHERE id = ";

    public static Operation Save { get; } = new("db.SaveChanges~()", call => call.SaveAsync(call.Db));

    public static Operation Buy { get; } =
        new("db.Items.Where(#).ExecuteUpdate~(Stock - 1)", call =>
            SetAsync(call, call.FilterToItem(call.Db.Items), item => item.Stock, item => item.Stock - 1));

    public static Operation BuyInSecondContext { get; } =
        new("if (not in own transaction) { second.Items.Single~(#).Stock--; second.SaveChanges~() }", BuyInSecondContextAsync);

    /// <summary>Gets the writes that bypass the change tracker.</summary>
    public static Operation[] Direct { get; } =
    [
        Buy,
        new("db.Items.Where(#).ExecuteDelete~()", call =>
            call.EvaluateAsync(call.FilterToItem(call.Db.Items).ExecuteDelete, () => call.FilterToItem(call.Db.Items).ExecuteDeleteAsync())),
        new("db.Sellers.ExecuteUpdate~(IsBlocked = !IsBlocked)", call =>
            SetAsync(call, call.Db.Sellers, seller => seller.IsBlocked, seller => !seller.IsBlocked)),
        Sql(BuySql + "#"),
        Sql("UPDATE items SET deleted_at = '2030-01-01' WHERE id = #"),
        new("db.Database.SqlQuery<int>(\"INSERT INTO sales … RETURNING amount\").ToList~()", async call =>
        {
            var sql = call.Db.Database.IsSqlServer()
                ? "INSERT INTO sales (item_id, amount) OUTPUT inserted.amount VALUES (9, 7)"
                : "INSERT INTO sales (item_id, amount) VALUES (9, 7) RETURNING amount";
            var amounts = await call.ListAsync(call.Db.Database.SqlQueryRaw<int>(sql));
            return amounts.Single();
        }),
        new($"if (in own transaction) connection.Execute~(\"{BuySql}#\", transaction.GetDbTransaction())", BuyWithoutEfAsync),
        new("if (in own transaction) { second.UseTransaction~(transaction.GetDbTransaction()); second.Items.Single~(#).Stock--; second.SaveChanges~() }",
            JoinAsync),
        BuyInSecondContext,
    ];

    public static Operation[] Failing { get; } =
    [
        Sql("INSERT INTO sellers (id, is_blocked) VALUES (1, '0')"),
        Operation.Statement("throw new HandlerException()", _ => throw new HandlerException()),
        WithFault(Save),
        WithFault(Buy),
    ];

    private static Operation Sql(string sql) => new($"db.Database.ExecuteSqlRaw~(\"{sql}\")", call =>
        call.EvaluateAsync(
            () => call.Db.Database.ExecuteSqlRaw(call.Step.FillPlaceholders(sql)),
            () => call.Db.Database.ExecuteSqlRawAsync(call.Step.FillPlaceholders(sql))));

    private static Operation WithFault(Operation write) => new($"{write.Code} /* its first command fails once, with a transient error */", async call =>
    {
        call.Request.FailingStep = call.Step;
        try
        {
            return await write.RunAsync(call);
        }
        finally
        {
            call.Request.FailingStep = null;
        }
    });

    private static Task<object?> SetAsync<T, TValue>(Call call, IQueryable<T> rows, Expression<Func<T, TValue>> property, Expression<Func<T, TValue>> value) =>
        call.EvaluateAsync(() => rows.ExecuteUpdate(set => set.SetProperty(property, value)),
            () => rows.ExecuteUpdateAsync(set => set.SetProperty(property, value)));

    // Outside of a transaction, no fence sees a command that bypasses EF Core.
    private static async Task<object?> BuyWithoutEfAsync(Call call)
    {
        if (call.Request.Transaction is not { } transaction)
            return "skipped";

        await using var command = call.Db.Database.GetDbConnection().CreateCommand();
        command.Transaction = transaction.GetDbTransaction();
        command.CommandText = BuySql + call.Number;
        return await call.EvaluateAsync(command.ExecuteNonQuery, command.ExecuteNonQueryAsync);
    }

    private static async Task<object?> JoinAsync(Call call)
    {
        if (call.Request.Transaction is not { } transaction)
            return "skipped";

        await using var second = call.Request.NewContext();
        second.Database.SetDbConnection(call.Db.Database.GetDbConnection());
        var shared = transaction.GetDbTransaction();
        await call.InvokeAsync(() => second.Database.UseTransaction(shared), token => second.Database.UseTransactionAsync(shared, token));
        return await BuyAsync(call, second);
    }

    // While another transaction is open, plain EF Core would wait for it.
    private static async Task<object?> BuyInSecondContextAsync(Call call)
    {
        if (call.Request.Transaction is not null || Request.IsInTransactionScope)
            return "skipped";

        await using var second = call.Request.NewContext();
        return await BuyAsync(call, second);
    }

    private static async Task<object?> BuyAsync(Call call, OracleDb second)
    {
        foreach (var item in await call.ListAsync(call.FilterToItem(second.Items)))
            item.Stock--;
        return await call.SaveAsync(second);
    }
}

internal sealed class HandlerException() : Exception("The handler has thrown.");
