using System.Data.Common;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/web/idempotency.md and its details page.</summary>
internal static class Idempotency
{
    public static void Map(WebApplication app)
    {
        #region idempotency-endpoints
        var orders = app.MapGroup("/orders").RequireIdempotency();
        orders.MapPost("/", OrderAsync);
        orders.MapPost("/{id}/note", AddNoteAsync).DisableIdempotency();
        app.MapPost("/users", [Idempotent(RequireKey = true), Locked("register:{body:userName|trim|lower}")] (NewUser user) => RegisterAsync(user));
        #endregion
    }

    public static void Configure(WebApplicationBuilder builder)
    {
        #region idempotency-policies
        builder.Services.Configure<IdempotencyOptions>(options =>
            options.AddPolicy("payments", options.DefaultPolicy with { KeepFor = TimeSpan.FromDays(7) }));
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
        app.MapPost("/users", async (NewUser user, HttpContext context, DbDataSource database, SqlAnswerStore store) =>
        {
            await using var connection = await database.OpenConnectionAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            var id = await AddUserAsync(connection, user);
            var created = await context.KeepAnswerAsync(Results.Created($"/users/{id}", id), response => store.KeepAsync(transaction, response));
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
