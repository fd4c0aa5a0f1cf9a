using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Policies;

/// <summary>The names of the locks that one request takes.</summary>
/// <remarks>
/// Releases before 0.4 name a lock by the spelling of a value. A request takes that name too if it differs, so that old and new processes
/// exclude each other.
/// </remarks>
internal sealed class RequestNames(ValueRules rules)
{
    private readonly List<LockName> _all = new(capacity: 1);
    private List<LockName>? _respelled;
    private int _current;

    /// <summary>The names in the order of their templates, and then the former ones. Two may be equal.</summary>
    public IReadOnlyList<LockName> All => _all;

    /// <summary>The names without the former ones.</summary>
    public IEnumerable<LockName> Current => _all.Take(_current);

    /// <summary>The first placeholder without a value. Its template has added no name.</summary>
    public LockPlaceholder? Missing { get; private set; }

    /// <summary>Whether such a value was not even sent empty, as a browser does for each text field of its form.</summary>
    public bool IsAnyAbsent { get; private set; }

    /// <summary>Whether an earlier release took another name, or none, in place of this one.</summary>
    public bool IsRespelled(LockName name) => _respelled?.Contains(name) is true;

    /// <summary>The lease that the handler gets. It lacks the former names, because upgrades and comparisons need the lease of one lock.</summary>
    /// <param name="all">The lease of <see cref="All"/>.</param>
    public ILockLease ForHandler(ILockLease all)
    {
        if (_respelled is null || all.Parts.Count < 2)
            return all;

        ILockLease[] current = [.. all.Singles().Where(part => _all.IndexOf(part.Name) < _current).OrderBy(part => _all.IndexOf(part.Name))];
        return current is [var only] ? only : new JointLease(current);
    }

    /// <summary>Makes former names of those that the request took before it knew its values.</summary>
    public void Succeed(RequestNames guessed)
    {
        _respelled = [.. Current.Where(name => !guessed.Current.Contains(name) || guessed.IsRespelled(name))];
        _all.RemoveRange(_current, _all.Count - _current);
        _all.AddRange(guessed.All);
    }

    public void Add(LockName name) => _all.Insert(_current++, name);

    /// <exception cref="LockTemplateValueException">A value cannot be part of a name.</exception>
    public void Add(LockTemplate template, PlaceholderValue[] values)
    {
        var texts = Array.ConvertAll(values, static value => value.Text);
        if (rules.WhenMissing is WhenValueIsMissing.Proceed && Array.FindIndex(texts, string.IsNullOrWhiteSpace) is >= 0 and var missing)
            (Missing, IsAnyAbsent) = (Missing ?? template.Placeholders[missing], IsAnyAbsent || texts[missing] is null);
        else if (Array.TrueForAll(values, static value => value.Text == value.Former))
            Add(rules.Format(template, texts));
        else
            AddBoth(template, values, texts);
    }

    private static LockName? TryFormat(LockTemplate template, string?[] texts)
    {
        try
        {
            return template.Format(texts);
        }
        catch (LockTemplateValueException)
        {
            return null;
        }
    }

    // One usable spelling is enough. A GUID may be sent in braces, and the text of an application's type may have some.
    private void AddBoth(LockTemplate template, PlaceholderValue[] values, string?[] texts)
    {
        var former = TryFormat(template, Array.ConvertAll(values, static value => value.Former));
        var isSpelling = former is not null && !Array.Exists(values, static value => value.IsOtherValue);
        var name = isSpelling ? TryFormat(template, texts) ?? former! : rules.Format(template, texts);
        Add(name);
        if (former is null || former == name)
            return;

        (_respelled ??= []).Add(name);
        _all.Add(former);
    }
}

/// <summary>The value of a placeholder. Both texts are null if there is none.</summary>
/// <param name="Text">Its <see cref="ValueText"/>.</param>
/// <param name="Former">Its text in releases before 0.4.</param>
/// <param name="IsOtherValue">Whether the two texts may be different values, so that the former cannot stand in for an unusable one.</param>
internal readonly record struct PlaceholderValue(string? Text, string? Former, bool IsOtherValue = false)
{
    /// <summary>A value that has only one spelling.</summary>
    public static PlaceholderValue Of(string? text) => new(text, text);
}
