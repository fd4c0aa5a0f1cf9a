using System.Collections.ObjectModel;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>The entities are public, and their members virtual, because some models use proxies.</summary>
public class Item
{
    public virtual int Id { get; set; }

    public virtual int Stock { get; set; }

    public virtual DateTime? DeletedAt { get; set; }

    public virtual List<string> Tags { get; set; } = [];

    public virtual Box Box { get; set; } = null!;

    public virtual Label? Label { get; set; }

    public virtual int SellerId { get; set; }

    public virtual Seller Seller { get; set; } = null!;

    public virtual ICollection<Sale> Sales { get; } = new ObservableCollection<Sale>();

    public sealed override string ToString() => $"stock {Stock}, tags [{string.Join(' ', Tags)}], width {Box?.Width}{(DeletedAt is null ? "" : ", deleted")}";
}

public class Box
{
    public virtual int Width { get; set; }
}

public class Label
{
    public virtual string Text { get; set; } = "";
}

public class Seller
{
    public virtual int Id { get; set; }

    public virtual bool IsBlocked { get; set; }
}

public class Sale
{
    public virtual int Id { get; set; }

    public virtual int ItemId { get; set; }

    public virtual int Amount { get; set; }
}

/// <summary>The result of a raw query. It has a key, so it is tracked, but it has no table.</summary>
public class StockLine
{
    public virtual int Id { get; set; }

    public virtual int Stock { get; set; }
}
