using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents an untracked copy of a row.</summary>
/// <param name="Entity">The copy.</param>
/// <param name="SeparateValues">The shadow values and <see cref="DeferredProperties">deferred</see> values, which a query omits from the copy.</param>
internal sealed record StoredRow(object Entity, Dictionary<IProperty, object?>? SeparateValues = null)
{
    public bool Has(IProperty property) => !property.IsShadowProperty() || SeparateValues is not null;

    public object? GetValue(IProperty property) =>
        property.IsShadowProperty() ? SeparateValues![property] : property.GetGetter().GetClrValueUsingContainingEntity(Entity);

    /// <summary>Sets the deferred properties of the copy, so that one differs from the entry's only if the entry has an outdated value.</summary>
    /// <param name="entry">The entry of this row.</param>
    /// <param name="discardsChanges">Whether the entry's unsaved changes will be replaced with the stored values.</param>
    public void CompleteDeferredValues(EntityEntry entry, bool discardsChanges)
    {
        foreach (var deferred in entry.Metadata.GetDeferredProperties())
        {
            var property = entry.Property(deferred);
            if (property.HasPlaceholder())
                SetValue(deferred, deferred.Sentinel);
            else if (!discardsChanges && OverwritesPlaceholder(property))
                SetValue(deferred, property.OriginalValue);
            else
                SetValue(deferred, SeparateValues![deferred]);
        }
    }

    /// <summary>Gives the copy the key of an entry that the database considers equal. A reloaded complex object would otherwise change that key.</summary>
    public void AdoptKey(EntityEntry entry)
    {
        foreach (var property in entry.Metadata.FindPrimaryKey()!.Properties.Where(static key => key.DeclaringType is IComplexType))
            SetValue(property, entry.Property(property).CurrentValue);
    }

    private static void SetMember(object owner, IPropertyBase member, object? value)
    {
        var target = member.GetMemberInfo(forMaterialization: true, forSet: true);
        if (target is FieldInfo field)
            field.SetValue(owner, value);
        else
            ((PropertyInfo)target).SetValue(owner, value, member.IsIndexerProperty() ? [member.Name] : null);
    }

    // The application has never read the stored value, so its change can't be based on an outdated one.
    private bool OverwritesPlaceholder(PropertyEntry property)
    {
        if (property.EntityEntry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.ChangingAndChangedNotifications)
            return false;

        // The copy has the value that the constructor assigns, which can differ from the sentinel.
        var metadata = property.Metadata;
        var owner = metadata.IsShadowProperty() ? null : FindOwner(metadata);
        var placeholder = owner is null ? metadata.Sentinel : metadata.GetMemberValue(owner);
        return ValueSnapshot.AreEqual(metadata, property.OriginalValue, placeholder) && !ValueSnapshot.AreEqual(metadata, property.CurrentValue, placeholder);
    }

    // Returns the entity or the complex object that declares a member, or null if an optional complex object is missing.
    private object? FindOwner(IPropertyBase member)
    {
        if (member.DeclaringType is not IComplexType { ComplexProperty: var complex })
            return Entity;

        return FindOwner(complex) is { } outer ? complex.GetMemberValue(outer) : null;
    }

    private void SetValue(IPropertyBase member, object? value)
    {
        if (member.IsShadowProperty())
        {
            SeparateValues![(IProperty)member] = value;
            return;
        }

        if (FindOwner(member) is not { } owner)
            return;

        SetMember(owner, member, value);

        // The owner is only a boxed copy if it's a struct.
        if (member.DeclaringType is IComplexType { ClrType.IsValueType: true } complexType)
            SetValue(complexType.ComplexProperty, owner);
    }
}
