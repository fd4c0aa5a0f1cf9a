namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Determines whether an attribute or its disabling counterpart applies to an endpoint. The last one in the metadata takes precedence, unless it's
/// inherited and the derived member overrides it.
/// </summary>
/// <typeparam name="TOn">The attribute that enables a feature, such as <c>[Locked]</c>.</typeparam>
/// <typeparam name="TOff">The attribute that disables the feature, such as <c>[DisableLocking]</c>.</typeparam>
internal static class EffectiveAttribute<TOn, TOff>
    where TOn : Attribute
    where TOff : Attribute, new()
{
    /// <summary>The instance that a convention adds to disable the attribute. Its identity distinguishes it from an attribute on a class.</summary>
    public static readonly TOff DisabledByConvention = new();

    /// <summary>Returns the attribute that applies, or null if there's none or it's disabled.</summary>
    public static TOn? Find(IReadOnlyList<object> metadata)
    {
        var last = metadata.OfType<TOn>().LastOrDefault();
        var mayBeDisabled = last is not null && metadata.OfType<TOff>().Any();
        return mayBeDisabled ? GetSettingsByPrecedence(metadata)[^1] as TOn : last;
    }

    /// <summary>Gets the <typeparamref name="TOn"/> and <typeparamref name="TOff"/> attributes, from the lowest precedence to the highest.</summary>
    /// <remarks>
    /// ASP.NET Core lists the inherited attributes of a member after its declared ones, so a base class would override its derived class. Such
    /// inherited settings are therefore omitted.
    /// </remarks>
    public static List<object> GetSettingsByPrecedence(IReadOnlyList<object> metadata)
    {
        var settings = GetSettings(metadata);
        foreach (var member in EndpointMembers.FromMetadata(metadata))
        {
            // Look for a member that has two settings. Unless the member declares both, the second one is inherited and must be removed.
            if (GetSettings(member.GetCustomAttributes(inherit: true)) is not [var derived, var inherited])
                continue;

            var declaresBoth = GetSettings(member.GetCustomAttributes(inherit: false)).Count >= 2;
            if (!declaresBoth)
                RemoveInherited(settings, derived.GetType(), inherited.GetType());
        }

        return settings;
    }

    // Reflection creates new attribute instances on each call, so the pair is identified by its types.
    private static void RemoveInherited(List<object> settings, Type derived, Type inherited)
    {
        for (var index = 1; index < settings.Count; index++)
        {
            var isMatchingPair = settings[index - 1].GetType() == derived && settings[index].GetType() == inherited;
            if (isMatchingPair && !IsConvention(index - 1) && !IsConvention(index))
            {
                settings.RemoveAt(index);
                return;
            }
        }

        bool IsConvention(int index) => ReferenceEquals(settings[index], DisabledByConvention);
    }

    private static List<object> GetSettings(IEnumerable<object> metadata) => [.. metadata.Where(static item => item is TOn or TOff)];
}
