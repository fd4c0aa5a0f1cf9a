using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

internal sealed class StoreDb(DbContextOptions<StoreDb> options) : DbContext(options)
{
    /// <summary>The initial number of rows. The first is used by visitors, and the second by the code outside of any request.</summary>
    public const int RowCount = 16;

    public const int VisitorRowId = 1;
    public const int CallerRowId = 2;
    public const int FullStock = 1_000;

    public DbSet<Article> Articles => Set<Article>();

    /// <summary>Gets or sets a callback that runs before EF Core sends a command or a commit.</summary>
    public Action<string>? OnMoment { get; set; }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddLockingTables();
        var articles = modelBuilder.Entity<Article>().ToTable("articles");
        articles.Property(article => article.Id).HasColumnName("id").ValueGeneratedNever();
        articles.Property(article => article.Stock).HasColumnName("stock");
        articles.Property(article => article.Place).HasColumnName("place");
        articles.HasData(Enumerable.Range(1, RowCount).Select(id => new Article { Id = id, Stock = FullStock }));
    }
}

internal sealed class Article
{
    public int Id { get; set; }

    public int Stock { get; set; }

    /// <summary>Gets or sets the number of the database that contains this row, which shows where a read was sent.</summary>
    public int Place { get; set; }
}

/// <summary>Creates the tables of the model with a provider-specific script.</summary>
[DbContext(typeof(StoreDb))]
[Migration("20300101000000_CreateStore")]
internal sealed class CreateStore : Migration
{
    public static AsyncLocal<string> Script { get; } = new();

    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Script.Value!);
}

/// <summary>Invokes <see cref="StoreDb.OnMoment"/> at each moment within a step.</summary>
internal sealed class MomentWatcher : IDbCommandInterceptor, IDbTransactionInterceptor, IDbConnectionInterceptor
{
    public static MomentWatcher Instance { get; } = new();

    public InterceptionResult<DbDataReader> ReaderExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        NotifyMoment(eventData, "a command", result);

    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default) =>
        new(NotifyMoment(eventData, "a command", result));

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        NotifyMoment(eventData, "a command", result);

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(NotifyMoment(eventData, "a command", result));

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        NotifyMoment(eventData, "a commit", result);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(NotifyMoment(eventData, "a commit", result));

    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) => Drivers.DisableDiskSync(connection);

    public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        Drivers.DisableDiskSync(connection);
        return Task.CompletedTask;
    }

    private static T NotifyMoment<T>(DbContextEventData eventData, string action, T result)
    {
        (eventData.Context as StoreDb)?.OnMoment?.Invoke($"before {action}");
        return result;
    }
}
