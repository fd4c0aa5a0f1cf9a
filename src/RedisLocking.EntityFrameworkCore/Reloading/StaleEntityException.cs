using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents the rejection of a save that involves an entity from before the lock. Applications catch it as EF Core's own exception.</summary>
[SuppressMessage("Usage", "EF1001", Justification = "An internal entry is only used through its public interface, IUpdateEntry.")]
internal sealed class StaleEntityException(string message, IEnumerable<EntityEntry> entries)
    : DbUpdateConcurrencyException(message, [.. entries.Select(entry => entry.GetInfrastructure())]), IStaleDataFailure;
