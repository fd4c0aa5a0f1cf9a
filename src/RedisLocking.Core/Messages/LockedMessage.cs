using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using RedisLocking.Transactions;

namespace RedisLocking.Messages;

/// <summary>The lock settings of a message type. Read once, and checked as far as possible without a message.</summary>
[RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
internal sealed class LockedMessage
{
    // For each template, its placeholders.
    private readonly PlaceholderPath[][] _paths;

    private LockedMessage(Type type, LockPolicy policy, bool shareHeld, IFencedWork? fenced, IReadOnlyList<LockTemplate> templates)
    {
        Type = type;
        Policy = policy;
        ShareHeld = shareHeld;
        Fenced = fenced;
        Templates = templates;
        _paths = [.. templates.Select(template => template.Placeholders.Select(placeholder => new PlaceholderPath(type, placeholder)).ToArray())];
    }

    public Type Type { get; }

    public LockPolicy Policy { get; }

    public bool ShareHeld { get; }

    /// <summary>Null if the message has no transaction of its own.</summary>
    public IFencedWork? Fenced { get; }

    /// <summary>Empty if the message is an <see cref="ILockedMessage"/>.</summary>
    public IReadOnlyList<LockTemplate> Templates { get; }

    /// <summary>Returns null if messages of this type have no lock.</summary>
    /// <exception cref="LockedMessageException">The lock of the type is wrong.</exception>
    public static LockedMessage? Find(Type type, LockPolicies policies)
    {
        var attribute = type.GetCustomAttribute<LockedAttribute>(inherit: true);
        var saysItself = type.IsAssignableTo(typeof(ILockedMessage));
        if (attribute is null && !saysItself)
            return type.IsFenced() ? throw new LockedMessageException(type, "it is [Fenced], but has no lock that could guard its transaction; add [Locked(\"order:{Id}\")]") : null;

        attribute ??= new LockedAttribute();
        if (saysItself == attribute.Templates.Count > 0)
        {
            throw new LockedMessageException(type, saysItself
                ? $"it has two names, in the templates of [Locked] and in its {nameof(ILockedMessage.LockName)}; remove one of them"
                : "[Locked] has no template, as in [Locked(\"order:{Id}\")]");
        }

        if (attribute.Methods is not null)
            throw new LockedMessageException(type, $"{nameof(LockedAttribute.Methods)} of [Locked] are HTTP methods, which only an endpoint has; remove them");

        try
        {
            var policy = policies.For(attribute);
            return new LockedMessage(type, policy, attribute.ShareHeld, FindFenced(type, policy), [.. attribute.Templates.Select(LockTemplate.Parse)]);
        }
        catch (Exception mistake) when (mistake is FormatException or ArgumentException)
        {
            throw new LockedMessageException(type, mistake.Message.TrimEnd('.'), mistake);
        }
    }

    /// <summary>Returns the names of the locks in the order in which they are written. Two may be equal.</summary>
    /// <exception cref="LockTemplateValueException">A value of the message cannot be part of a name.</exception>
    public LockName[] NamesOf(object message)
    {
        if (_paths.Length == 0)
            return [((ILockedMessage)message).LockName];

        var names = new LockName[_paths.Length];
        for (var index = 0; index < names.Length; index++)
            names[index] = Format(Templates[index], _paths[index], message);
        return names;
    }

    private static IFencedWork? FindFenced(Type type, LockPolicy policy) => type.GetCustomAttributes(typeof(IFencedWork), inherit: true).Distinct().ToArray() switch
    {
        [] => null,
        [_, _, ..] => throw new LockedMessageException(type, FencingRules.TwoDatabases),
        _ when !policy.CanGuard() => throw new LockedMessageException(type, FencingRules.ManyHolders),
        _ when policy.WhenUnavailable == WhenUnavailable.Proceed => throw new LockedMessageException(type, FencingRules.Proceeds),
        [var only] => (IFencedWork)only,
    };

    private static LockName Format(LockTemplate template, PlaceholderPath[] paths, object message)
    {
        if (paths is [var only])
            return template.Format(only.Read(message));

        var texts = new string?[paths.Length];
        for (var index = 0; index < texts.Length; index++)
            texts[index] = paths[index].Read(message);
        return template.Format(texts);
    }
}
