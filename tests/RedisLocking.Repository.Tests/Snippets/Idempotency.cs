using System.Data.Common;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The documents' words on idempotent endpoints.</summary>
internal static class Idempotency
{
    public static void Map(WebApplication app)
    {
        #region idempotency-endpoints
        var orders = app.MapGroup("/orders").RequireIdempotency();
        orders.MapPost("/", OrderAsync);
        orders.MapPost("/{id}/note", AddNoteAsync).DisableIdempotency();
        app.MapPost("/users", [Idempotent(RequireKey = true), Locked("register:{body:userName}")] (NewUser user) => RegisterAsync(user));
        #endregion
    }

    public static void Configure(IServiceCollection services)
    {
        #region idempotency-policies
        services.Configure<IdempotencyOptions>(idempotency =>
        {
            idempotency.DefaultPolicy = idempotency.DefaultPolicy with { Wait = TimeSpan.FromSeconds(5) };
            idempotency.AddPolicy("payments", new IdempotencyPolicy { AtMostOnce = true });
        });
        #endregion
    }

    public static void WithData(IServiceCollection services)
    {
        #region idempotency-sql-start
        services.AddSingleton(provider => new SqlAnswerStore(provider.GetRequiredService<DbDataSource>()));
        services.AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<SqlAnswerStore>());
        #endregion
    }

    public static void MapWithData(WebApplication app)
    {
        #region idempotency-sql
        app.MapPost("/users", async (NewUser user, HttpContext context, DbDataSource database, SqlAnswerStore answers) =>
        {
            await using var connection = await database.OpenConnectionAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            var id = await AddUserAsync(connection, user);
            var created = await context.KeepAnswerAsync(Results.Created($"/users/{id}", id), answer => answers.KeepAsync(transaction, answer));
            await transaction.CommitAsync();
            return created;
        }).RequireIdempotency();
        #endregion
    }

    private static Task OrderAsync() => Task.CompletedTask;

    private static Task<string> AddNoteAsync(string id) => Task.FromResult(id);

    private static Task<NewUser> RegisterAsync(NewUser user) => Task.FromResult(user);

    private static Task<string> AddUserAsync(DbConnection connection, NewUser user) => Task.FromResult($"{connection.Database} {user.UserName}");

    private sealed record NewUser(string UserName);
}
