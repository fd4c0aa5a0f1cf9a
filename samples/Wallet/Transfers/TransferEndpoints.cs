using System.Security.Claims;
using MediatR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.EntityFrameworkCore;
using RedisLocking;
using Wallet.Pipeline;

namespace Wallet.Transfers;

public static class TransferEndpoints
{
    public static void MapTransfers(this WebApplication app)
    {
        #region wallet-endpoint
        app.MapPost("/transfers", [Authorize, Idempotent(RequireKey = true)] async (TransferForm form, HttpContext http, WalletDb db, ISender sender) =>
        {
            if (!await db.IsOwnerAsync(http.User, form.From))
                return Results.NotFound();

            var result = await sender.Send(new SendMoney(http.User.GetTenantId(), form.From, form.To, form.Amount));
            return result.ToResponse(http);
        });
        #endregion

        #region wallet-loaded-name
        app.MapPost("/transfers/{id}/refund", [Authorize] async (Guid id, HttpContext http, WalletDb db, ISender sender) =>
        {
            var transfer = await db.Transfers.AsNoTracking().SingleOrDefaultAsync(t => t.TenantId == http.User.GetTenantId() && t.Id == id);
            if (transfer is null || !await db.IsOwnerAsync(http.User, transfer.To))
                return Results.NotFound();

            var result = await sender.Send(new Refund(transfer.TenantId, id, transfer.From, transfer.To));
            return result.ToResponse(http);
        });
        #endregion
    }

    private static Task<bool> IsOwnerAsync(this WalletDb db, ClaimsPrincipal user, int accountId) =>
        db.Accounts.AnyAsync(account => account.TenantId == user.GetTenantId() && account.Id == accountId && account.OwnerId == user.GetUserId());
}

public sealed record TransferForm(int From, int To, decimal Amount);
