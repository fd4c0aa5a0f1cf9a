using System.Globalization;
using System.Security.Claims;
using MediatR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace RedisLocking.EntityFrameworkCore.Tests.Snippets;

/// <summary>The application in docs/web/mediatr-wallet.md.</summary>
internal static class Wallet
{
    public static void AddServices(WebApplicationBuilder builder)
    {
        #region wallet-services
        builder.AddRedisLocks();
        builder.AddFence<WalletDb>(options => options.StoreAnswers = true);
        builder.Services.AddDbContext<WalletDb>(options => options.UseNpgsql(builder.Configuration.GetConnectionString("Wallet")));
        builder.Services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Transfer>().AddOpenBehavior(typeof(TransactionBehavior<,>)));
        builder.Services.Configure<IdempotencyOptions>(options => options.Caller = http => $"{http.User.GetTenantId()}:{http.User.GetUserId()}");
        #endregion
    }

    public static void MapEndpoints(WebApplication app)
    {
        #region wallet-endpoint
        app.MapPost("/transfers", [Authorize, Idempotent(RequireKey = true), Fenced<WalletDb>] async (
            TransferForm form, ClaimsPrincipal user, WalletDb db, IAuthorizationService authorization, ISender sender) =>
        {
            var account = await db.Accounts.FindAsync(user.GetTenantId(), form.From);
            if (account is null || !(await authorization.AuthorizeAsync(user, account, "Owner")).Succeeded)
                return Results.NotFound();

            var isTransferred = await sender.Send(new Transfer(account.TenantId, form.From, form.To, form.Amount));
            return isTransferred ? Results.NoContent() : Results.BadRequest();
        });
        #endregion
    }

    public static int GetTenantId(this ClaimsPrincipal user) => int.Parse(user.FindFirstValue("tenant")!, CultureInfo.InvariantCulture);

    public static int GetUserId(this ClaimsPrincipal user) => int.Parse(user.FindFirstValue("sub")!, CultureInfo.InvariantCulture);
}

#region wallet-command
[Locked("tenant:{TenantId}:account:{From}", "tenant:{TenantId}:account:{To}", WaitMilliseconds = 10_000)]
public sealed record Transfer(int TenantId, int From, int To, decimal Amount) : IRequest<bool>;

public sealed class TransferHandler(WalletDb db) : IRequestHandler<Transfer, bool>
{
    public async Task<bool> Handle(Transfer request, CancellationToken cancellationToken)
    {
        var from = await db.Accounts.FindAsync([request.TenantId, request.From], cancellationToken);
        var to = await db.Accounts.FindAsync([request.TenantId, request.To], cancellationToken);
        if (from is null || to is null || request.Amount <= 0 || from.Balance < request.Amount)
            return false;

        from.Balance -= request.Amount;
        to.Balance += request.Amount;
        return true;
    }
}
#endregion

#region wallet-behavior
public sealed class TransactionBehavior<TRequest, TResponse>(WalletDb db) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        var isInTransaction = db.Database.CurrentTransaction is not null;
        await using var transaction = isInTransaction ? null : await db.Database.BeginTransactionAsync(cancellationToken);
        var response = await next(cancellationToken);
        await db.SaveChangesAsync(cancellationToken);   // Saves even if the sender has begun the transaction.
        if (transaction is not null)
            await transaction.CommitAsync(CancellationToken.None);
        return response;
    }
}
#endregion

public sealed record TransferForm(int From, int To, decimal Amount);

[PrimaryKey(nameof(TenantId), nameof(Id))]
public sealed class WalletAccount
{
    public int TenantId { get; set; }

    public int Id { get; set; }

    public int OwnerId { get; set; }

    public decimal Balance { get; set; }
}

public sealed class WalletDb(DbContextOptions<WalletDb> options) : DbContext(options)
{
    public DbSet<WalletAccount> Accounts => Set<WalletAccount>();
}
