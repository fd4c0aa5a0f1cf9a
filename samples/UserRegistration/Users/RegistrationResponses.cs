using System.Data.Common;
using RedisLocking;

namespace UserRegistration.Users;

/// <summary>Stores a registration's response in the same transaction as its user.</summary>
public sealed class RegistrationResponses(SqlAnswerStore responseStore, IHttpContextAccessor httpContextAccessor)
{
    public async Task StoreAsync(DbTransaction transaction, RegistrationResponse registered)
    {
        ArgumentNullException.ThrowIfNull(registered);
        if (httpContextAccessor.HttpContext is { } context)
            await context.KeepAnswerAsync(RegistrationEndpoints.Created(registered), storedResponse => responseStore.KeepAsync(transaction, storedResponse));
    }
}
