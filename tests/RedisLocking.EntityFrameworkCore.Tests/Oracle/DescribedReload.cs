using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>The reload of a guard, as <see cref="AllowedDifferences"/> describes it. It takes no value away that the application has set.</summary>
internal sealed class DescribedReload
{
    private readonly HashSet<object> _ownValues = new(ReferenceEqualityComparer.Instance);

    public void Note(Call call)
    {
        if ((call.Step.Operation == Changes.Attach || call.Step.Operation == Changes.TagInPlace) && call.Request.Variables.GetValueOrDefault(call.Number) is { } item)
            _ownValues.Add(item);
    }

    public void DropChangesAndRun(OracleDb db)
    {
        _ownValues.Clear();
        foreach (var entry in db.ChangeTracker.Entries().Where(entry => entry.State is EntityState.Added or EntityState.Deleted).ToList())
            entry.State = EntityState.Detached;
        Run(db);
    }

    public void Run(OracleDb db)
    {
        foreach (var entry in db.ChangeTracker.Entries().Where(entry => entry.Entity is Item or Seller or Sale or Box && !_ownValues.Contains(entry.Entity)).ToList())
            Reload(entry);
    }

    private static void Reload(EntityEntry entry)
    {
        if (entry.State == EntityState.Detached)
            return;

        // An item whose row is gone stays tracked here, because the save of a later change to it must not succeed.
        if (entry.GetDatabaseValues() is not { } stored)
        {
            if (entry.Entity is Sale)
                entry.Reload();
            return;
        }

        foreach (var property in entry.Properties.Concat(entry.ComplexProperties.SelectMany(complex => complex.Properties)).Where(property => !property.Metadata.IsKey()))
        {
            property.CurrentValue = property.OriginalValue = stored[property.Metadata];
            property.IsModified = false;
        }
    }
}
