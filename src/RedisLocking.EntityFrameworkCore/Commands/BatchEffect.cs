namespace RedisLocking.EntityFrameworkCore.Commands;

/// <summary>Determines the effect of a command from the effects of its statements.</summary>
internal static class BatchEffect
{
    /// <summary>Returns the strongest effect, unless the combination needs different treatment than any of its statements.</summary>
    /// <param name="effects">The effects of the statements.</param>
    /// <param name="schemaChangesCommit">Whether a schema change commits implicitly, as it does on MySQL.</param>
    public static SqlEffect Combine(IReadOnlyCollection<SqlEffect> effects, bool schemaChangesCommit)
    {
        // Maintenance statements commit or can't run in a transaction. A write in the same command therefore can't be guarded.
        var commitsImplicitly = effects.Contains(SqlEffect.Maintenance) || (schemaChangesCommit && effects.Contains(SqlEffect.Standalone));
        if (commitsImplicitly && effects.Contains(SqlEffect.RawWrite))
            return SqlEffect.Unguardable;

        var accessesNoRows = effects.All(effect => effect is SqlEffect.MustRunFirst or SqlEffect.Setting);
        if (accessesNoRows)
            return SqlEffect.Setting;

        // No fencing token is recorded before maintenance alone, but a query in the same command needs one.
        var strongest = effects.Max();
        var hasQuery = effects.Any(effect => effect is SqlEffect.Read or SqlEffect.RawQuery);
        return strongest == SqlEffect.Maintenance && hasQuery ? SqlEffect.Standalone : strongest;
    }
}
